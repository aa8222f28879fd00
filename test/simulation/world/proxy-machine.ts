/* A host on which a real proxy runs. */
import { createStore } from '../../../proxy/config/directives.ts'
import { type Logins, readSentinelFile } from '../../../proxy/config/sentinel-file.ts'
import { ProxyNode } from '../../../proxy/core/proxy.ts'
import { SendBatch } from '../../../shared/net/send-batch.ts'
import { Host, type Surroundings } from './host.ts'
import type { SentinelMachine } from './sentinel-machine.ts'

export class ProxyMachine extends Host {
  node!: ProxyNode
  /** Why it has closed each connection, by the client's address. */
  readonly reasons = new Map<string, string>()
  /** The sentinel whose file `logins-from` names. */
  neighbour: Pick<SentinelMachine, 'file'> | null = null
  config: string
  port = 6379
  /** As if a supervisor held the listening socket. */
  isInherited = false
  private lastRead: { file: string; logins: Logins } | undefined
  private stopListening: (() => void) | null = null

  constructor(world: Surroundings, host: string, sentinels: readonly Pick<Host, 'host'>[], config = '') {
    super(world, host)
    const named = sentinels.length === 0 ? '' : `sentinels ${sentinels.map(each => each.host).join(' ')}`
    this.config = [...(world.written?.proxy ?? []), named, config, ''].join('\n')
    if (this.config.includes('logins-from')) this.neighbour = sentinels[0]
  }

  boot(): void {
    const { network } = this.world
    const life = this.beginLife()
    const ports = {
      ...this.commonPorts(life),
      machine: this.world.machines?.[this.host],
      zone: this.world.zones?.[this.host],
    }
    const store = createStore()
    store.load(this.configLines(this.config))
    const verbose = (text: string): void => {
      const [, addr, reason] = /^Closed (\S+): (.*)$/.exec(text)!
      this.reasons.set(addr!, reason!)
    }
    this.node = new ProxyNode(store, {
      ...ports,
      batch: new SendBatch(),
      log: { ...ports.log, verbose },
      dial: ({ host, port }, events) => network.dial(life, host, port, events),
      logins: () =>
        this.neighbour !== null
          ? this.loginsIn(this.neighbour.file)
          : {
              server: [store.text('masteruser'), store.text('masterauth')],
              sentinel: ['', store.text('masterauth')],
            },
      exit: () => life.close(),
    })
    this.stopListening = network.listen(life, this.port, connection =>
      this.node.accept(connection, null, false),
    )
    this.node.start()
  }

  /** The proxy asks at each tick, and the file rarely changes. */
  private loginsIn(file: string): Logins {
    if (this.lastRead?.file !== file)
      this.lastRead = { file, logins: readSentinelFile(this.configLines(file), '', false) }
    return this.lastRead.logins
  }

  /** SIGTERM. */
  shutDown(): void {
    const { isInherited } = this
    if (!this.node.isDraining) this.node.drain({ isInherited, close: () => this.stopListening?.() })
  }
}
