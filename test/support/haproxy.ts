// Debian's HAProxy as a child process.
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { RawClient } from './raw-client.ts'

/** Resolves when it listens on the port, which the configuration must name. */
export async function startHaproxy(port: number, config: string, clients = 400, wrapper: string[] = []) {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-test-haproxy-'))
  const file = join(directory, 'haproxy.cfg')
  writeFileSync(file, `global\n  nbthread 1\n  maxconn ${clients}\n${config}\n`)
  const [command, ...args] = [...wrapper, 'haproxy', '-db', '-f', file]
  const child = spawn(command, args, { env: { PATH: `${process.env.PATH}:/usr/sbin` } })
  let said = ''
  const hear = (what: unknown) => {
    said += what
  }
  child.on('error', hear).stderr.on('data', hear)
  const stop = () => {
    process.off('exit', stop)
    child.kill('SIGKILL')
    rmSync(directory, { recursive: true, force: true })
  }
  process.on('exit', stop)
  for (let tries = 0; tries < 3000 && child.exitCode === null; tries++, await sleep(20)) {
    const client = await RawClient.connect({ port }).catch(() => undefined)
    client?.close()
    if (client !== undefined) return { port, pid: child.pid!, [Symbol.dispose]: stop }
  }
  stop()
  throw new Error(`HAProxy did not start: ${said}`)
}
