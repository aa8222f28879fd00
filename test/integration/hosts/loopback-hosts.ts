/* Hosts at 127.0.0.n that run the files of `holdfast init`, and an operator who pastes what it prints. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { until } from '../../lab/clock.ts'
import { endTogether } from '../../support/end-together.ts'
import { freePorts } from '../../support/free-port.ts'
import { printLogs } from '../../support/print-logs.ts'
import { node, program } from '../../support/programs.ts'

const FILES = { sentinel: 'sentinel.conf', server: 'redis.conf', proxy: 'proxy.conf' }
type Kind = keyof typeof FILES
const KINDS = Object.keys(FILES) as Kind[]
/** A stall of two seconds puts sentinels into TILT for thirty, and requests must outlast both. */
const PATIENCE = { sentinel: '', server: 'quorum-timeout 20000\n', proxy: 'hold-timeout 300000\n' }

export const PASSWORD = 'sesame'
export const address = (n: number) => `127.0.0.${n}`

export class LoopbackHosts {
  readonly directory = mkdtempSync(join(tmpdir(), 'holdfast-test-members-'))
  /** Of the servers; the sentinels have the next, and the proxies the one after. */
  port: number
  /** Those of the last `init`. */
  hosts: readonly number[] = []
  /** The program that runs `init` and new processes. */
  main = program('cli')
  private flags: string
  private readonly running = new Map<string, ChildProcess>()

  static async create(flags = ''): Promise<LoopbackHosts> {
    const it = new LoopbackHosts()
    it.port = await freePorts(3)
    it.flags = `${flags} --set warm-up=no`
    onTestFinished(async ({ task }) => {
      await endTogether([...it.running.values()], 'SIGKILL')
      if (task.result.state === 'fail') printLogs(it.directory)
      else rmSync(it.directory, { recursive: true })
    })
    return it
  }

  /** Returns the printed commands that found or change the deployment. */
  async init(...hosts: number[]): Promise<string> {
    const { port, main } = this
    this.hosts = hosts
    const others = `-s ${port + 1} ${main === program('cli') ? `--proxy-port ${port + 2}` : ''}`
    const ports = `-p ${port} ${others}`
    const said = await this.shell(
      `node '${main}' init --hosts ${hosts.map(address)} -o out ${ports} --force ${this.flags}`,
    )
    return said.match(/^ {5}.* members .*/gm)?.join('\n') ?? ''
  }

  /** Like install.sh on an empty host. */
  install(n: number, from = n): void {
    const home = this.path(`${n}`)
    rmSync(home, { recursive: true, force: true })
    cpSync(this.path(`out/${address(from)}`), home, { recursive: true })
    for (const kind of KINDS) {
      const file = join(home, FILES[kind])
      if (!existsSync(file)) continue
      const text = readFileSync(file, 'utf8').replaceAll('/etc/holdfast', home) + PATIENCE[kind]
      writeFileSync(file, text.replace(/(bind|announce-ip) 127.*/g, `$1 ${address(n)}`))
    }
  }

  start(n: number, kinds = KINDS): void {
    for (const kind of kinds.filter(each => existsSync(this.path(`${n}/${FILES[each]}`)))) {
      const log = openSync(this.path(`${n}.${kind}.log`), 'a')
      const child = spawn(node, [this.main, kind, FILES[kind]], {
        cwd: this.path(`${n}`),
        stdio: ['ignore', log, log],
      })
      this.running.set(`${n} ${kind}`, child)
    }
  }

  launch(...hosts: number[]): void {
    for (const n of hosts) {
      this.install(n)
      this.start(n)
    }
  }

  async stop(hosts: readonly number[], kinds = KINDS, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const children = hosts.flatMap(n => kinds.flatMap(kind => this.running.get(`${n} ${kind}`) ?? []))
    await endTogether(children, signal)
  }

  /** A subcommand with the sentinels as its target. */
  holdfast(words: string, last = ''): Promise<string> {
    const sentinels = this.hosts.map(n => `${address(n)}:${this.port + 1}`)
    const tls = this.flags.includes('--tls') ? '--cacert out/ca.crt' : ''
    return this.shell(`node '${program('cli')}' ${words} --sentinel ${sentinels} ${tls} ${last}`)
  }

  /** Repeats it until it succeeds. Each try takes half a second of processor time. */
  async insist(words: string, last = ''): Promise<string> {
    let said: string | Error
    await until(async () => {
      said = await this.holdfast(words, `${last} || { sleep 2; false; }`).catch(error => error)
      return said instanceof Error ? said.message : undefined
    }, 120_000)
    return String(said)
  }

  async primary(): Promise<number> {
    let host: string | undefined
    await until(async () => {
      const { members } = JSON.parse(await this.holdfast('members --json'))
      host = members.find(({ state }) => state === 'primary')?.host
      return host === undefined ? 'there is no primary' : undefined
    })
    return Number(host.split('.')[3])
  }

  shell(script: string): Promise<string> {
    const env = { PATH: `${dirname(node)}:${process.env.PATH}`, HOLDFAST_PASSWORD: PASSWORD }
    return new Promise((resolve, reject) =>
      execFile('sh', ['-ec', `exec 2>&1\n${script}`], { cwd: this.directory, env }, (error, said) => {
        writeFileSync(this.path('operator.log'), `${new Date().toISOString()} ${script}\n${said}`, {
          flag: 'a',
        })
        error === null ? resolve(said.trim()) : reject(new Error(said))
      }),
    )
  }

  path(name: string): string {
    return join(this.directory, name)
  }
}
