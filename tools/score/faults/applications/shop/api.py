import logging
import os
import ssl
import threading
import urllib.request

import psycopg2
from flask import Flask, abort, request

logging.basicConfig(level=os.environ.get("LOG_LEVEL", "INFO"), format="%(asctime)s %(levelname)s %(message)s")
app = Flask("api")
prices = {"teapot": 2500, "cup": 400}
tax_percent = int(os.environ["TAX_PERCENT"])
local = threading.local()
trust = ssl.create_default_context(cafile="/etc/partner/ca.crt")


def query(sql, *values):
    if not hasattr(local, "db") or local.db.closed:
        local.db = psycopg2.connect(
            host=os.environ["DB_HOST"],
            port=os.environ["DB_PORT"],
            dbname=os.environ["DB_NAME"],
            user=os.environ["DB_USER"],
            password=os.environ["DB_PASSWORD"],
            connect_timeout=3,
            tcp_user_timeout=3000,
        )
        local.db.autocommit = True
    with local.db.cursor() as cursor:
        cursor.execute(sql, values)
        return cursor.fetchone()


@app.get("/healthz")
def get_health():
    return "ok"


@app.post("/orders")
def create_order():
    order = request.get_json(force=True)
    total = prices[order["item"]] * order["quantity"] * (100 + tax_percent) // 100
    urllib.request.urlopen(os.environ["PAYMENTS_URL"], timeout=3, context=trust).close()
    row = query("INSERT INTO orders (total) VALUES (%s) RETURNING id", total)
    logging.info("order %s created, total %s", row[0], total)
    return {"id": row[0], "total": total}


@app.get("/orders/<key>")
def get_order(key):
    row = query("SELECT total FROM orders WHERE id = %s", key)
    if row is None:
        abort(404)
    return {"total": row[0]}


@app.get("/export")
def export_orders():
    return {"orders": query("SELECT count(*), pg_sleep(2) FROM orders")[0]}
