/*
 * A process in new network and PID namespaces. It exits when its parent goes away, however that happens. The
 * kernel then kills all that it started, and removes their namespaces and links: nothing is left to clean up.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import type { Calls } from './sandbox-main.ts'

/** `ip` is often not on the PATH of an ordinary user. */
export const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` }

/** The options of unshare. A user without root becomes root of a user namespace. */
export const isolation = [
  ...(process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']),
  ...['--net', '--pid', '--fork', '--kill-child', '--mount-proc'],
]

/** Why this machine cannot run sandboxes, or undefined. */
export function obstacle(): string | undefined {
  if (process.platform !== 'linux') return 'The lab needs Linux, for its network namespaces.'
  for (const [tool, source] of Object.entries({
    unshare: 'util-linux',
    nsenter: 'util-linux',
    ip: 'iproute2',
  })) {
    if (spawnSync(tool, ['-V'], { env }).error) return `The lab needs ${tool}: install the package ${source}.`
  }
  const attempt = (command: string) => {
    const { status, stderr } = spawnSync('unshare', [...isolation, 'sh', '-c', command], { env })
    return status === 0 ? undefined : String(stderr).trim()
  }
  const refusal = attempt('true')
  if (refusal !== undefined) {
    return (
      `The lab cannot create namespaces (${refusal}). It needs root with CAP_SYS_ADMIN, or user namespaces: ` +
      'see the sysctls user.max_user_namespaces and kernel.apparmor_restrict_unprivileged_userns.'
    )
  }
  const lack = attempt('ip link add name one type veth peer name two && ip rule add from 10.0.1.2 blackhole')
  return lack && `The lab needs a kernel with veth links and routing rules, and CAP_NET_ADMIN (${lack}).`
}

export class Sandbox {
  private readonly child: ChildProcess
  private readonly exit: Promise<unknown>

  constructor() {
    const sources = join(import.meta.dirname, '../../shared/io/typescript-modules.ts')
    const program = [process.execPath, '--import', sources, join(import.meta.dirname, 'sandbox-main.ts')]
    this.child = spawn('unshare', [...isolation, ...program], {
      env,
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      serialization: 'advanced',
    })
    this.exit = new Promise(resolve => this.child.once('exit', resolve))
  }

  /** One call at a time. */
  async call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<Awaited<ReturnType<Calls[Name]>>> {
    // If it cannot be sent, the exit follows.
    this.child.send({ name, args }, () => {})
    const died = this.exit.then(() => [{ error: 'the sandbox has exited' }])
    const [{ result, error }] = await Promise.race([once(this.child, 'message'), died])
    if (error !== undefined) throw new Error(error)
    return result
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.child.connected) this.child.disconnect()
    await this.exit
  }
}
