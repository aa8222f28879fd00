/* Runs the proxy of `holdfast up`. It has no role that others must take over, so it is restarted soon. */
import { get } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemReason } from '../../shared/io/disk/config-files.ts'
import { nodePid } from './directory.ts'
import { controlOffset, host, type Layout, type Program, proxyIn } from './layout.ts'
import { NodeProcess } from './node-process.ts'
import { POLL_MS, START_POLL_MS, type Tell } from './observer.ts'

const readyWithinMs = 30_000
const restartDelayMs = 1000

/** A proxy that has outlived its supervisor and all nodes would keep the port from its successor. */
export async function endLeftProxy({ dataDirectory }: Layout): Promise<void> {
  const proxy = proxyIn(dataDirectory)
  const pid = nodePid(proxy)
  if (pid !== undefined) process.kill(pid, 'SIGTERM')
  for (let ms = 0; ms < readyWithinMs && nodePid(proxy) !== undefined; ms += POLL_MS) await sleep(POLL_MS)
}

/** A drained proxy serves, and stays unready until it is resumed. */
export function hasStarted(controlUrl: string, needsPrimary = true): Promise<boolean> {
  return new Promise<boolean>((resolve, reject) => {
    const options = { agent: false, signal: AbortSignal.timeout(readyWithinMs) }
    get(`${controlUrl}/readyz`, options, reply => {
      text(reply).then(
        said => resolve(!needsPrimary || reply.statusCode === 200 || said === 'drained\n'),
        reject,
      )
    }).on('error', reject)
  }).catch(() => false)
}

export class ProxySupervisor {
  private readonly process: NodeProcess<Program>
  private readonly port: number
  private readonly controlUrl: string
  private readonly tell: Tell
  private restart: NodeJS.Timeout | undefined

  constructor({ dataDirectory }: Layout, port: number, tell: Tell) {
    this.process = new NodeProcess(proxyIn(dataDirectory))
    this.port = port
    this.controlUrl = `http://${host}:${port + controlOffset}`
    this.tell = tell
  }

  /**
   * @param needsPrimary false where that may be in another site, which may be away
   * @returns undefined once it has started, or why it has been given up
   */
  async start(needsPrimary: boolean): Promise<string | undefined> {
    const { process } = this
    let failure = `has found no primary within ${readyWithinMs / 1000} s`
    process.onDeath = why => {
      failure = why
    }
    process.start()
    const limit = performance.now() + readyWithinMs
    for (; process.pid !== undefined && performance.now() < limit; await sleep(START_POLL_MS)) {
      if (!(await hasStarted(this.controlUrl, needsPrimary)) || process.pid === undefined) continue
      process.onDeath = why => this.died(why)
      return undefined
    }
    await process.stop()
    return `There is no proxy, because it ${failure}; its log ends with:\n${process.lastWords(6)}`
  }

  /** Like those of the nodes; none while it does not run. */
  endpoints(): string[][] {
    const { pid, node } = this.process
    return pid === undefined
      ? []
      : [['proxy', `${host}:${this.port}`, `${pid}`, this.controlUrl, node.logPath]]
  }

  stop(): Promise<void> {
    clearTimeout(this.restart)
    return this.process.stop()
  }

  private died(why: string): void {
    this.tell(`the proxy ${why}; it is started again in ${restartDelayMs / 1000} s`)
    this.restart = setTimeout(() => {
      try {
        this.process.start()
        this.tell(`the proxy is started again, pid ${this.process.pid}`)
      } catch (error) {
        this.tell(`the proxy stays down until the appliance is restarted: ${systemReason(error)}`)
      }
    }, restartDelayMs)
  }
}
