# This base has Perl and psql, and the nodes need it for the database anyway. Put your own application here.
FROM postgres:17
ENV PGHOST=db PGUSER=postgres PGCONNECT_TIMEOUT=5
WORKDIR /app
USER postgres
ENTRYPOINT ["sh", "/app/entrypoint.sh"]
CMD ["perl", "app.pl"]
COPY --chown=postgres . .
