// One server with the settings of `holdfast up` and an HNSW index: how soon it searches after kill -9.
import { join } from 'node:path'
import { Daemon } from '../appliance/daemon.ts'
import { now, until } from '../clock.ts'
import { expectRunning } from '../deployment.ts'
import type { Network } from '../network.ts'
import { systems } from '../systems.ts'
import { patienceMs } from './data.ts'
import { directivesOfUp } from './up-settings.ts'

export const dimensions = 768
const neighbours = 10

/** Both count from the start of the process. */
export interface SearchRestart {
  loadedMs: number
  searchedMs: number
}

const vector = () => Buffer.from(new Float32Array(dimensions).map(() => Math.random() - 0.5).buffer)

export class VectorSearch {
  private readonly server: Daemon

  private constructor(server: Daemon) {
    this.server = server
  }

  static async start(network: Network, directory: string, vectors: number): Promise<VectorSearch> {
    const system = systems.async
    const directives = directivesOfUp(system, directory)
    const server = new Daemon(
      await network.addHost(),
      6379,
      system.server,
      join(directory, 'server'),
      directives,
    )
    const search = new VectorSearch(server)
    server.start()
    const schema = `v VECTOR HNSW 6 TYPE FLOAT32 DIM ${dimensions} DISTANCE_METRIC COSINE`
    await server.connection.demand('FT.CREATE', 'vectors', 'SCHEMA', ...schema.split(' '))
    for (let at = 0; at < vectors; at++) await server.connection.demand('HSET', `vector:${at}`, 'v', vector())
    await search.untilFound()
    return search
  }

  async restart(afterRewrite: boolean): Promise<SearchRestart> {
    const { server } = this
    if (afterRewrite) await server.rewrite(patienceMs)
    await server.kill()
    const started = now()
    server.start()
    await until(async () => {
      expectRunning([server])
      return (await server.connection.info('persistence')).loading === '0' ? undefined : 'it has not loaded'
    }, patienceMs)
    const loadedMs = now() - started
    await this.untilFound()
    return { loadedMs, searchedMs: now() - started }
  }

  private untilFound(): Promise<void> {
    const query = [`*=>[KNN ${neighbours} @v $v]`, 'PARAMS', 2, 'v', vector(), 'NOCONTENT', 'DIALECT', 2]
    return until(async () => {
      expectRunning([this.server])
      const reply = await this.server.connection.ask('FT.SEARCH', 'vectors', ...query)
      return Array.isArray(reply) && reply[0] === neighbours ? undefined : `FT.SEARCH gets ${reply}`
    }, patienceMs)
  }
}
