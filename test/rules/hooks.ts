/* For `--import`: adds the switches to the sources as Node loads them, so that the product needs none. */
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { EDITED_FILES, ROOT } from './rules.ts'
import { withSwitches } from './switches.ts'

const files = new Map(EDITED_FILES.values().map(file => [pathToFileURL(join(ROOT, file)).href, file]))

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context)
    const file = files.get(url)
    return file === undefined ? loaded : { ...loaded, source: withSwitches(file, String(loaded.source)) }
  },
})
