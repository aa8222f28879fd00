/* Runs the programs of a checkout: this one, or that of a release with node_modules in it. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { node } from '../support/programs.ts'
import { plain } from '../support/reply.ts'
import { ServerProcess } from '../support/server-process.ts'

export const here = join(import.meta.dirname, '../..')

/** The checkout of the last release, which is built if the cache lacks it. */
export function lastRelease() {
  return execFileSync(join(here, 'test/released/build-last.sh'), { encoding: 'utf8' }).trim()
}

/** The first release has no dist/. */
export function programOf(root, name) {
  const bundle = join(root, 'dist', name, 'main.js')
  return existsSync(bundle) ? bundle : join(root, name, 'main.ts')
}

/** Runs a module's text among the sources of a checkout; returns what it prints. */
export function evaluate(root, text) {
  const args = ['--import', './shared/io/typescript-modules.ts', '--input-type=module', '-e', text]
  return execFileSync(node, args, { cwd: root, encoding: 'utf8' })
}

/** Returns the first true result of `look`. */
export async function until(what, look) {
  for (let tries = 0; tries < 1200; tries++) {
    const found = await look().catch(() => null)
    if (found) return found
    await sleep(50)
  }
  throw new Error(`It did not happen that ${what}`)
}

/** Asks with words, or with one line that is split at its spaces; an error reply throws. */
export function asker(client) {
  return async (...words) => {
    const reply = await client.send(...(words.length === 1 ? words[0].split(' ') : words))
    if (reply.kind === 'error') throw new Error(`${words.join(' ').slice(0, 80)}: ${reply.text}`)
    return plain(reply)
  }
}

/** Starts a server or a sentinel in `directory`, and connects to it. */
export async function run(root, name, { directory, port, args }) {
  const options = { directory, args, bare: true, program: programOf(root, name) }
  const started = await new ServerProcess('holdfast', false, port, options).start()
  return { port, ask: asker(await started.connect()), stop: () => started.kill9() }
}

/** The pairs of a flat reply, as an object. */
export function fieldsOf(flat) {
  return Object.fromEntries(flat.flatMap((name, at) => (at % 2 === 0 ? [[name, flat[at + 1]]] : [])))
}
