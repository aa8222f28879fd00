/* redis-py's Lock and the queue of rq, in one process of Debian's Python. */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Course } from './course.ts'

/** Runs one round for each line on stdin. */
const program = `
import json, logging, sys, time
from redis.exceptions import RedisError
from redis.sentinel import Sentinel
from rq import Queue, SimpleWorker
logging.disable(logging.CRITICAL)
sentinels = [(each["host"], each["port"]) for each in json.loads(sys.argv[1])]
primary = Sentinel(sentinels, socket_timeout=5).master_for(sys.argv[2], socket_timeout=5)

def locks():
    with primary.lock("python:lock", timeout=10) as lock:
        assert not primary.lock("python:lock", blocking=False).acquire()
        lock.extend(5)
        lock.reacquire()
    assert not primary.exists("python:lock")

def jobs():
    queue = Queue("python", connection=primary)
    jobs = [queue.enqueue(len, "x" * n) for n in range(10)]
    last = queue.enqueue(max, 1, 2, depends_on=jobs)
    SimpleWorker([queue], connection=primary).work(burst=True)
    assert [job.result for job in jobs] == list(range(10)) and last.result == 2

for line in sys.stdin:
    # Connections of before a failover are found out one by one.
    while True:
        try:
            primary.ping()
            locks()
            jobs()
            break
        except RedisError:
            time.sleep(0.05)
    print("done", flush=True)
`

export function python(sentinels: unknown, name: string): Course {
  const child = spawn('/usr/bin/python3', ['-c', program, JSON.stringify(sentinels), name])
  const said = createInterface(child.stdout)[Symbol.asyncIterator]()
  let wrong = ''
  child.stderr.on('data', chunk => {
    wrong += chunk
  })
  async function round(): Promise<void> {
    child.stdin.write('go\n')
    const { done } = await said.next()
    if (done) throw new Error(`Python ended: ${wrong}`)
  }
  return {
    before: round,
    after: round,
    async end() {
      child.kill()
    },
  }
}
