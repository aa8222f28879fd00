/* startServer(). */
import { mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import type * as api from './api.d.ts'
import { passwordOr } from './defaults.ts'
import { anyText, checkDirectives, checkOptions, directives, integer, TIMEOUT_MS, text } from './options.ts'
import { reservePort } from './ports.ts'
import { TestNode } from './test-node.ts'
import { Workspace } from './workspace.ts'

export const startServer: typeof api.startServer = async (options: api.ServerOptions = {}) => {
  const rules = {
    port: integer(0, 65535),
    dir: text,
    password: anyText,
    config: directives,
    timeoutMs: integer(1),
  }
  checkOptions(options, rules)
  const { port, config = {}, timeoutMs = TIMEOUT_MS } = options
  const password = passwordOr(options.password)
  checkDirectives(config)
  const dir = options.dir === undefined ? undefined : resolve(options.dir)
  if (dir !== undefined) mkdirSync(dir, { recursive: true })
  const reservation = port ? { port, release() {} } : await reservePort()
  const workspace = new Workspace()
  const afterStop = () => workspace.close()
  try {
    const plan = { name: 'server', reservation, password, dir, config, timeoutMs, afterStop }
    const server = new TestNode(workspace, { kind: 'server', ...plan })
    await server.restart()
    return server
  } catch (error) {
    reservation.release()
    await workspace.close()
    throw error
  }
}
