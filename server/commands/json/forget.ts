import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { jsonDel } from './del.ts'

export const jsonForget = command<NodeContext>({
  ...jsonDel,
  name: 'JSON.FORGET',
  summary: 'Another name for JSON.DEL.',
})
