/*
 * A host of the lab's network with its own /etc, /run, /var/lib and /usr/local/bin, and this checkout as /opt.
 * It stands in for systemd: `systemctl` notes what is enabled, and boot() runs those units' ExecStart lines.
 */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdirSync, openSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { until } from '../../lab/clock.ts'
import type { Host } from '../../lab/network.ts'
import { DatagramListener } from '../../support/datagrams.ts'

const checkout = join(import.meta.dirname, '../../..')
const OWN = ['etc', 'run', 'var/lib', 'usr/local/bin']
/** Not the checkout itself, which may be closed to the units' user. */
const MOUNT = `set -e
  for d in dist node_modules; do mkdir -p "$1/opt/$d"; mount --bind "$2/$d" "$1/opt/$d"; done
  for d in opt ${OWN.join(' ')}; do mount --rbind "$1/$d" "/$d"; done`
/** A user namespace has only one user. */
const uid = / 1\n$/.test(readFileSync('/proc/self/uid_map', 'utf8')) ? 0 : 999

export class Machine {
  readonly name: string
  readonly host: Host
  private processes: ChildProcess[] = []

  /** Its files are in the working directory, below its name. */
  constructor(name: string, host: Host) {
    this.name = name
    this.host = host
  }

  /** An empty disk with Holdfast installed. As on Debian, the machine's own name stands for loopback. */
  format(all: readonly Machine[]): void {
    rmSync(this.name, { recursive: true, force: true })
    for (const path of [...OWN, 'etc/systemd/system', 'run/systemd/system'])
      mkdirSync(this.path(path), { recursive: true })
    const files = {
      'etc/passwd': `root:x:0:0::/:/bin/sh\nredis:x:${uid}:${uid}::/:/bin/false`,
      'etc/group': `root:x:0:\nredis:x:${uid}:`,
      'etc/nsswitch.conf': 'hosts: files',
      'etc/hosts': all
        .map(each => `${each === this ? '127.0.1.1' : each.host.address} ${each.name}`)
        .join('\n'),
      'usr/local/bin/systemctl':
        '#!/bin/sh\n[ "$1 $2" != "enable --now" ] || { shift 2; echo "$@" >/etc/enabled; }',
    }
    for (const [path, content] of Object.entries(files))
      writeFileSync(this.path(path), `${content}\n`, { mode: 0o755 })
    symlinkSync('/opt/dist/cli/main.js', this.path('usr/local/bin/holdfast'))
  }

  /** Runs a script as root. */
  async shell(script: string): Promise<{ code: number; said: string }> {
    const child = this.spawn(['sh', '-ec', `exec 2>&1\n${script}`], ['ignore', 'pipe', 'inherit'])
    const [said, [code]] = await Promise.all([text(child.stdout!), once(child, 'close')])
    return { code, said }
  }

  /** Resolves when all units have reported that they are ready. */
  async boot(): Promise<void> {
    for (const name of readFileSync(this.path('etc/enabled'), 'utf8').trim().split(' ').reverse()) {
      const unit = readFileSync(this.path(`etc/systemd/system/${name}`), 'utf8')
      const setting = (key: string) => new RegExp(`^${key}=(.*)$`, 'm').exec(unit)?.[1] ?? ''
      const [state, socket] = [this.path(`var/lib/${setting('StateDirectory')}`), this.path(`run/${name}`)]
      mkdirSync(state, { recursive: true })
      rmSync(socket, { force: true })
      const notices = new DatagramListener(socket)
      for (const path of [state, socket]) chownSync(path, uid, uid)
      const log = openSync(`${this.name}.${name}.log`, 'a')
      const user = ['setpriv', '--reuid', setting('User'), '--regid', setting('Group'), '--keep-groups']
      const command = [
        'env',
        '-C',
        '/',
        `NOTIFY_SOCKET=/run/${name}`,
        ...user,
        ...setting('ExecStart').split(' '),
      ]
      this.processes.push(this.spawn(command, ['ignore', log, log]))
      await until(() =>
        notices.text().includes('READY=1') ? undefined : `${name} is not ready on ${this.name}`,
      )
      notices.close()
    }
  }

  /** Ends the units in reverse order. */
  async halt(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    for (const child of this.processes.splice(0).reverse()) if (child.kill(signal)) await once(child, 'exit')
  }

  private path(path: string): string {
    return join(this.name, path)
  }

  private spawn(command: readonly string[], stdio): ChildProcess {
    const mounted = [
      'unshare',
      '--mount',
      'sh',
      '-c',
      `${MOUNT}; shift 2; exec "$@"`,
      'sh',
      this.name,
      checkout,
    ]
    return this.host.spawn([...mounted, ...command], { stdio, env: { PATH: '/usr/local/bin:/usr/bin:/bin' } })
  }
}
