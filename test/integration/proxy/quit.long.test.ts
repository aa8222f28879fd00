/* The close arrives with the reply to QUIT, so that a pool does not reuse the connection. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { fixedSentinel } from '../../support/fixed-sentinel.ts'
import { startHoldfast, startProxy } from '../../support/servers.ts'

/** Node itself could not look at once. */
const COUNT_OPEN = `
import select, socket, sys
def is_open():
    with socket.create_connection(("127.0.0.1", int(sys.argv[1]))) as client:
        client.sendall(b"QUIT\\r\\n")
        assert client.recv(5) == b"+OK\\r\\n"
        return not select.select([client], [], [], 0)[0]
print(sum(is_open() for _ in range(200)))`

test('at a server and at its proxy', async () => {
  const server = await startHoldfast()
  const proxy = await startProxy([await fixedSentinel(server.port)])
  for (const { port } of [server, proxy]) {
    const { stdout } = await promisify(execFile)('/usr/bin/python3', ['-c', COUNT_OPEN, `${port}`])
    // The system holds the reply back for 200 ms at most, which a busy machine may exceed.
    expect(Number.parseInt(stdout, 10)).toBeLessThan(10)
  }
})
