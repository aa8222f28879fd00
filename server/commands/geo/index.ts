/** The commands on positions, which are stored as scores of sorted sets. */
import type { Command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { geoadd } from './geoadd.ts'
import { geodist } from './geodist.ts'
import { geohash } from './geohash.ts'
import { geopos } from './geopos.ts'
import { georadius } from './georadius.ts'
import { georadiusRo } from './georadius-ro.ts'
import { georadiusbymember } from './georadiusbymember.ts'
import { georadiusbymemberRo } from './georadiusbymember-ro.ts'
import { geosearch } from './geosearch.ts'
import { geosearchstore } from './geosearchstore.ts'

export const geoCommands: Command<NodeContext>[] = [
  geoadd,
  geodist,
  geohash,
  geopos,
  georadius,
  georadiusRo,
  georadiusbymember,
  georadiusbymemberRo,
  geosearch,
  geosearchstore,
]
