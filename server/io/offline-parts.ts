/** What a node without files and connections still needs from the system. */
import { readBuild } from '../../shared/io/build.ts'
import { systemClock, systemRandom } from '../../shared/io/system.ts'
import type { OfflineParts } from '../node/offline-node.ts'
import { lazyCode } from './command-modules.ts'
import { luaWorld } from './lua-module.ts'
import { SystemProcessInfo } from './process/system-process.ts'
import { loadRe2 } from './re2-module.ts'
import { searchModules } from './search-modules.ts'

export function offlineParts(build = readBuild()): OfflineParts {
  return {
    clock: systemClock,
    random: systemRandom,
    lua: luaWorld,
    loadRe2,
    lazyCode,
    search: searchModules,
    processInfo: () => new SystemProcessInfo(build, '', null),
  }
}
