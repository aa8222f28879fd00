// The part `defaults` of the lab. It prints its table, and returns its complaints.
import { markdownTable } from '../../benchmark/table.ts'
import type { Options } from '../options.ts'
import { Sandbox } from '../sandbox.ts'
import { PROGRAMS } from './applications.ts'
import { FAULTS } from './trial.ts'

export async function runDefaults({ deployment, rounds }: Options, directory: string): Promise<string[]> {
  await using sandbox = new Sandbox()
  await sandbox.call('startDefaults', deployment === 'cluster', directory, Object.keys(PROGRAMS))
  for (let round = 1; round <= rounds; round++) {
    for (const fault of Object.keys(FAULTS)) {
      console.log(`${new Date().toISOString()} round ${round}: ${fault}`)
      await sandbox.call('strikeDefaults', fault)
    }
  }
  const accounts = await sandbox.call('finishDefaults')
  const rows = accounts.map(({ name, confirmed, errors, lost, repeated }) =>
    [name, confirmed, Object.values(errors).reduce((a, b) => a + b, 0), lost, repeated].map(String),
  )
  console.log(`\n${markdownTable(['library', 'confirmed', 'errors', 'lost', 'ran twice'], rows)}\n`)
  for (const { errors, name } of accounts)
    for (const [text, times] of Object.entries(errors)) console.log(`${name}, ${times} times: ${text}`)
  return accounts.filter(({ lost, repeated }) => lost + repeated > 0).map(({ name }) => `${name} was harmed`)
}
