"""A Celery application at a URL, or with the settings of docs/queues.md. Run as a program, it submits jobs."""
import json, os, select, sys
from celery import Celery

if "BROKER" in os.environ:
    app = Celery("jobs", broker=os.environ["BROKER"])
else:
    sentinels = json.loads(os.environ["SENTINELS"])
    app = Celery("jobs", broker=";".join("sentinel://%(host)s:%(port)d" % each for each in sentinels))
    app.conf.broker_transport_options = {"master_name": "mymaster"}
    app.conf.broker_connection_max_retries = None
    app.conf.task_acks_late = True
    app.conf.task_publish_retry_policy = {"max_retries": 180, "interval_start": 0, "interval_step": 0.1, "interval_max": 1}


def note(word, number, remark=""):
    journal = os.open(os.environ["JOURNAL"], os.O_WRONLY | os.O_APPEND)
    os.write(journal, (("%s %d %s" % (word, number, remark)).strip() + "\n").encode())
    os.close(journal)


@app.task(name="job")
def job(number):
    note("began", number)
    note("ran", number)


if __name__ == "__main__":
    number = int(sys.argv[1])
    while not select.select([sys.stdin], [], [], 0.01)[0]:
        number += 1
        try:
            job.delay(number)
            note("accepted", number)
        except Exception as error:
            note("refused", number, repr(error))
