from socket import gethostname

from flask import Flask

from shop import RELEASE, query

app = Flask(__name__)


@app.get("/")
def read():
    query("select count(*) from missing" if RELEASE == "bad" else "select count(*) from orders")
    return f"{RELEASE} {gethostname()} read"


@app.post("/orders/<name>")
def write(name):
    query("insert into orders (name) values (%s)", name)
    return f"{RELEASE} {gethostname()} {name}"
