FROM busybox:latest
COPY Dockerfile /
