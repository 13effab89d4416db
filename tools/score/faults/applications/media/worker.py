import configparser
import json
import logging
import os
import pathlib
import sys
import time

import redis

logging.basicConfig(level="INFO", format="[%(asctime)s] %(levelname)s %(message)s")
config = configparser.ConfigParser()
with open(sys.argv[1]) as file:
    config.read_file(file)
queue = redis.from_url(config["queue"]["url"], password=os.environ["QUEUE_PASSWORD"], socket_timeout=4)
result_seconds = config.getint("queue", "result_seconds")


def render(job):
    time.sleep(len(job["text"]) / 200)
    path = pathlib.Path(config["render"]["spool"], job["id"])
    try:
        path.write_text(job["text"].upper(), config["render"]["encoding"])
        return path.read_text("utf-8")
    finally:
        path.unlink(missing_ok=True)


while True:
    try:
        item = queue.brpop(config["queue"]["name"], timeout=2)
        if item:
            job = json.loads(item[1])
            queue.set("result:" + job["id"], render(job), ex=result_seconds)
            logging.info("rendered %s", job["id"])
    except redis.RedisError, OSError:
        logging.exception("could not process a job")
        time.sleep(2)
