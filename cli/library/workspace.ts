/*
 * A temporary directory and the processes that work in it. A small shell, the janitor, ends those and removes
 * the directory when its input ends: at close(), or when this process or thread is gone, however that
 * happened.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, realpathSync } from 'node:fs'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Each line of its input lists the pids that are running. A killed process may still create one more file.
 */
const JANITOR = `trap '' HUP INT TERM
while read -r line; do pids=$line; done
[ -z "$pids" ] || kill -9 $pids
rm -rf "$1" || { sleep 1; rm -rf "$1"; }`

export class Workspace {
  readonly directory = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-')))
  private readonly pids = new Set<number>()
  private readonly janitor = spawn('/bin/sh', ['-c', JANITOR, 'holdfast-janitor', this.directory], {
    cwd: '/',
    detached: true,
    env: { PATH: `/usr/bin:/bin:${process.env.PATH}` },
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  private readonly input = this.janitor.stdin as Socket
  private readonly cleaned = once(this.janitor, 'exit').catch(() => {})

  constructor() {
    this.janitor.unref()
    this.input.on('error', () => {}).unref()
  }

  /** The process will not outlive the workspace. */
  adopt(child: ChildProcess): void {
    const { pid } = child
    if (pid === undefined) return
    this.pids.add(pid)
    this.tell()
    child.once('exit', () => {
      this.pids.delete(pid)
      this.tell()
    })
  }

  async close(): Promise<void> {
    this.janitor.ref()
    this.input.end()
    await this.cleaned
  }

  private tell(): void {
    if (this.input.writable) this.input.write(`${[...this.pids].join(' ')}\n`)
  }
}
