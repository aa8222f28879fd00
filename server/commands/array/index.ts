/** The commands on arrays. */
import { arcount } from './arcount.ts'
import { ardel } from './ardel.ts'
import { ardelrange } from './ardelrange.ts'
import { arget } from './arget.ts'
import { argetrange } from './argetrange.ts'
import { argrep } from './argrep.ts'
import { arinfo } from './arinfo.ts'
import { arinsert } from './arinsert.ts'
import { arlastitems } from './arlastitems.ts'
import { arlen } from './arlen.ts'
import { armget } from './armget.ts'
import { armset } from './armset.ts'
import { arnext } from './arnext.ts'
import { arop } from './arop.ts'
import { arring } from './arring.ts'
import { arscan } from './arscan.ts'
import { arseek } from './arseek.ts'
import { arset } from './arset.ts'

export const arrayCommands = [
  arcount,
  ardel,
  ardelrange,
  arget,
  argetrange,
  argrep,
  arinfo,
  arinsert,
  arlastitems,
  arlen,
  armget,
  armset,
  arnext,
  arop,
  arring,
  arscan,
  arseek,
  arset,
]
