/*
 * Hosts that are network namespaces, each with one link to the namespace of this process, which routes
 * between them. No link leads anywhere else. The namespaces have no names, so they end with their processes.
 *
 * A partition is a set of blackhole rules in the router. On the sending host such a rule would fail the
 * system call; a router discards the packet and tells nobody. The router's own packets always pass, so the
 * lab reaches every host at all times.
 */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'

export class Host {
  readonly address: string
  /** A process that keeps the namespace in existence. */
  readonly pid: number

  constructor(address: string, pid: number) {
    this.address = address
    this.pid = pid
  }

  /** nsenter replaces itself with the program, so signals to the child reach the program. */
  spawn(command: readonly string[], options: SpawnOptions): ChildProcess {
    return spawn('nsenter', [`--net=/proc/${this.pid}/ns/net`, ...command], options)
  }

  /** The local ends of its established TCP connections. */
  connections(): Set<string> {
    return new Set(readFileSync(`/proc/${this.pid}/net/tcp`, 'latin1').match(/\w+:\w+(?= \w+:\w+ 01 )/g))
  }

  /** One of the kernel's counters for this host, such as `Icmp` `InMsgs`. */
  counter(protocol: string, name: string): number {
    const [names, values] = readFileSync(`/proc/${this.pid}/net/snmp`, 'latin1')
      .split('\n')
      .filter(line => line.startsWith(`${protocol}:`))
      .map(line => line.split(' '))
    return Number(values![names!.indexOf(name)])
  }
}

/** The packets from any of the first hosts to any of the second. */
export type Direction = readonly [from: readonly Host[], to: readonly Host[]]

/** Runs commands of `ip` on a host, or in the router. */
export async function ip(commands: readonly string[], host?: Host): Promise<void> {
  const options: SpawnOptions = { stdio: ['pipe', 'ignore', 'pipe'] }
  const child = host?.spawn(['ip', '-batch', '-'], options) ?? spawn('ip', ['-batch', '-'], options)
  let said = ''
  child.stderr!.on('data', chunk => {
    said += chunk
  })
  child.stdin!.end(`${commands.join('\n')}\n`)
  const [code] = await once(child, 'close')
  if (code !== 0) throw new Error(`ip failed: ${said.trim()} (commands: ${commands.join('; ')})`)
}

export class Network {
  private hosts = 0
  private rules: string[] = []

  constructor() {
    if (Object.keys(networkInterfaces()).length > 0) {
      throw new Error('the lab changes routes, so it runs only in a new network namespace')
    }
    writeFileSync('/proc/sys/net/ipv4/ip_forward', '1')
    // The reverse path filter would make a one-way partition drop both directions.
    for (const links of ['all', 'default']) writeFileSync(`/proc/sys/net/ipv4/conf/${links}/rp_filter`, '0')
  }

  async addHost(): Promise<Host> {
    const number = ++this.hosts
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat'], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    await once(holder.stdout, 'readable')
    if (holder.stdout.read() === null) throw new Error('unshare could not make a network namespace')
    const host = new Host(`10.0.${number}.2`, holder.pid!)
    const [link, router] = [`host${number}`, `10.0.${number}.1`]
    await ip([
      `link add name ${link} type veth peer name eth0 netns ${host.pid}`,
      `address add ${router}/24 dev ${link}`,
      `link set ${link} up`,
    ])
    const inside = [`address add ${host.address}/24 dev eth0`, 'link set lo up', 'link set eth0 up']
    await ip([...inside, `route add default via ${router}`], host)
    return host
  }

  async drop(...directions: Direction[]): Promise<void> {
    const rules = directions.flatMap(([senders, receivers]) =>
      senders.flatMap(from => receivers.map(to => `from ${from.address} to ${to.address} blackhole`)),
    )
    this.rules.push(...rules)
    await ip(rules.map(rule => `rule add ${rule}`))
  }

  async heal(): Promise<void> {
    await ip(this.rules.splice(0).map(rule => `rule delete ${rule}`))
  }
}
