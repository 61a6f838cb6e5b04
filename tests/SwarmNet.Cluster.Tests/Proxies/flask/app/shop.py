"""What the web server, the worker and the migration share. A test makes a release by editing RELEASE."""
from contextlib import closing
from pathlib import Path

import psycopg2

RELEASE = "one"


def query(statement, *values):
    """Logs in for each statement, so that a dead login fails at once."""
    login = Path("/run/secrets/db_login").read_text().strip()
    with closing(psycopg2.connect(f"postgresql://{login}@db/postgres")) as connection, connection, connection.cursor() as cursor:
        cursor.execute(statement, values)
        return cursor.fetchall() if cursor.description else []
