/* A server that starts with `appendonly yes` prefers any append only file to its snapshot, however old. */
import { existsSync, readdirSync, renameSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Setup } from '../../server/config/setup.ts'
import { utf8 } from '../../shared/config/split-args.ts'
import type { Access, Line } from '../core/local/access.ts'
import { print } from '../core/output/output.ts'

/** Before the lines are written. If they switch the file on, it then begins with the later snapshot. */
export function setStaleLogAside({ node, lines: present }: Access, lines: readonly Line[]): void {
  const setup = new Setup().with(present)
  if (setup.text('appendonly') === 'yes' || setup.with(lines).text('appendonly') === 'no') return
  const path = (name: string) => resolve(node.directory, utf8(setup.text('dir')), utf8(setup.text(name)))
  const [log, snapshot] = [path('appenddirname'), path('dbfilename')]
  if (!existsSync(log) || !existsSync(snapshot)) return
  const savedMs = statSync(snapshot).mtimeMs
  if (readdirSync(log).some(name => statSync(join(log, name)).mtimeMs > savedMs)) return
  const aside = `${log}.before-${Math.floor(savedMs)}`
  renameSync(log, aside)
  print(`${node.name} starts from its snapshot; its older append only file is now in ${aside}.`)
}
