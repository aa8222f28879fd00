/** The files of a topology page. `make dist` makes them, also for a program that runs from the sources. */
import { join } from 'node:path'
import type { FastifyInstance } from 'fastify'
import { PAGE_PATH } from './access.ts'

const DIST = import.meta.filename.endsWith('.ts') ? '../../dist' : '../..'

export async function servePage(app: FastifyInstance, program: 'sentinel' | 'server'): Promise<void> {
  const { default: files } = await import('@fastify/static')
  const root = join(import.meta.dirname, DIST, program, 'control/page/built')
  await app.register(files, { root, prefix: PAGE_PATH })
}
