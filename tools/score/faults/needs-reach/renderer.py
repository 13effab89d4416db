"""The next version of the worker of `media`. It stores results where the present gateway does not look."""

import json
import logging
import os
import time

import redis

logging.basicConfig(level="INFO", format="[%(asctime)s] %(levelname)s %(message)s")
queue = redis.from_url(os.environ["QUEUE_URL"], password=os.environ["QUEUE_PASSWORD"], socket_timeout=4)

while True:
    try:
        item = queue.brpop("captions", timeout=2)
        if item:
            job = json.loads(item[1])
            queue.set("v3:result:" + job["id"], job["text"].upper(), ex=60)
            logging.info("rendered %s as v3:result:%s", job["id"], job["id"])
    except redis.RedisError as error:
        logging.error("could not process a job: %s", error)
        time.sleep(2)
