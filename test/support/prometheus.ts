/*
 * A real Prometheus as a child process: it scrapes the given addresses twice per second, evaluates the given
 * rule files, and replies to queries over its API.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from './appliance.ts'
import { freePort } from './free-port.ts'

/** Addresses (host:port) by the name of their job. */
export type Jobs = Readonly<Record<string, readonly string[]>>

export interface Series {
  metric: Record<string, string>
  /** Unix seconds and the value as text. */
  values: [number, string][]
}

export interface RuleState {
  name: string
  /** ok, err or unknown. */
  health: string
  lastError?: string
}

const intervalMs = 500

function config(jobs: Jobs, ruleFiles: readonly string[]): string {
  return JSON.stringify({
    global: { scrape_interval: `${intervalMs}ms`, evaluation_interval: `${intervalMs}ms` },
    rule_files: ruleFiles,
    scrape_configs: Object.entries(jobs).map(([job_name, targets]) => ({
      job_name,
      static_configs: [{ targets, labels: { namespace: 'test' } }],
    })),
  })
}

export class Prometheus {
  private readonly directory: string
  private readonly child: ChildProcess
  private readonly url: string
  private said = ''

  private constructor(directory: string, port: number) {
    this.directory = directory
    this.url = `http://127.0.0.1:${port}`
    this.child = spawn(
      'prometheus',
      [
        `--config.file=${join(directory, 'prometheus.yml')}`,
        `--storage.tsdb.path=${join(directory, 'data')}`,
        `--web.listen-address=127.0.0.1:${port}`,
      ],
      { cwd: directory, stdio: ['ignore', 'ignore', 'pipe'] },
    )
    this.child.stderr?.on('data', chunk => {
      this.said = (this.said + chunk).slice(-20_000)
    })
    process.once('exit', this.destroy)
  }

  /** Resolves when it is ready; rejects with its output if it ends before, or if it is not installed. */
  static async start(jobs: Jobs, ruleFiles: readonly string[]): Promise<Prometheus> {
    const directory = mkdtempSync(join(tmpdir(), 'holdfast-prometheus-'))
    writeFileSync(join(directory, 'prometheus.yml'), config(jobs, ruleFiles))
    const started = new Prometheus(directory, await freePort())
    const ended = new Promise<never>((_, reject) => {
      started.child.once('error', error => reject(new Error(`${error.message}; .ci/prepare installs it`)))
      started.child.once('exit', () => reject(new Error(`prometheus ended:\n${started.said}`)))
    })
    ended.catch(() => {})
    const ready = async () => (await fetch(`${started.url}/-/ready`).catch(() => null))?.ok ?? false
    try {
      await Promise.race([ended, until('prometheus is ready', ready, ok => ok)])
    } catch (error) {
      await started.stop()
      throw error
    }
    return started
  }

  /** The series of an expression from `from` to now, two samples per second; throws Prometheus's error. */
  async range(expr: string, from: number): Promise<Series[]> {
    const asked = { query: expr, start: String(from), end: String(Date.now() / 1000), step: '0.5' }
    return ((await this.api('query_range', asked)) as { result: Series[] }).result
  }

  async rules(): Promise<RuleState[]> {
    const { groups } = (await this.api('rules', {})) as { groups: { rules: RuleState[] }[] }
    return groups.flatMap(group => group.rules)
  }

  async stop(): Promise<void> {
    process.off('exit', this.destroy)
    if (this.child.pid !== undefined && this.child.exitCode === null && this.child.signalCode === null) {
      this.child.kill('SIGKILL')
      await once(this.child, 'exit')
    }
    rmSync(this.directory, { recursive: true, force: true })
  }

  private readonly destroy = () => {
    this.child.kill('SIGKILL')
    rmSync(this.directory, { recursive: true, force: true })
  }

  private async api(path: string, asked: Record<string, string>): Promise<unknown> {
    const answer = await fetch(`${this.url}/api/v1/${path}?${new URLSearchParams(asked)}`)
    const body = (await answer.json()) as { status: string; error?: string; data: unknown }
    if (body.status !== 'success') throw new Error(`${body.error} in ${asked.query ?? path}`)
    return body.data
  }
}
