/** The stream commands. */
import type { Command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { xgroup } from './group/xgroup.ts'
import { xinfo } from './info/xinfo.ts'
import { xack } from './xack.ts'
import { xackdel } from './xackdel.ts'
import { xadd } from './xadd.ts'
import { xautoclaim } from './xautoclaim.ts'
import { xcfgset } from './xcfgset.ts'
import { xclaim } from './xclaim.ts'
import { xdel } from './xdel.ts'
import { xdelex } from './xdelex.ts'
import { xidmprecord } from './xidmprecord.ts'
import { xlen } from './xlen.ts'
import { xnack } from './xnack.ts'
import { xpending } from './xpending.ts'
import { xrange } from './xrange.ts'
import { xread } from './xread.ts'
import { xreadgroup } from './xreadgroup.ts'
import { xrevrange } from './xrevrange.ts'
import { xsetid } from './xsetid.ts'
import { xtrim } from './xtrim.ts'

export const streamCommands: Command<NodeContext>[] = [
  xack,
  xackdel,
  xadd,
  xautoclaim,
  xcfgset,
  xclaim,
  xdel,
  xdelex,
  xgroup,
  xidmprecord,
  xinfo,
  xlen,
  xnack,
  xpending,
  xrange,
  xread,
  xreadgroup,
  xrevrange,
  xsetid,
  xtrim,
]
