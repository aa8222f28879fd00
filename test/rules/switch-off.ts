/* Edits the sources as Node loads them, so that the product needs no switches. See `without`. */
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ROOT, RULES, switchedOff } from './rules.ts'

const id = new URL(import.meta.url).searchParams.get('id')!
const rule = RULES.get(id)
if (rule === undefined) throw new Error(`there is no rule "${id}"`)
const files = new Map(rule.off.map(([file]) => [pathToFileURL(join(ROOT, file)).href, file]))

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context)
    const file = files.get(url)
    return file === undefined ? loaded : { ...loaded, source: switchedOff(rule, file, String(loaded.source)) }
  },
})
