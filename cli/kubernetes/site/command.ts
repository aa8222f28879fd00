/** `main.ts site`: `holdfast site`, aimed at this pod's release with its logins and certificates. */
import { Command } from 'commander'
import { addSite } from '../../jobs/site/index.ts'
import { targetFlagsOf } from '../access.ts'

export async function runSite(env: NodeJS.ProcessEnv, args: readonly string[]): Promise<void> {
  const program = new Command('main.js').enablePositionalOptions()
  addSite(program)
  program.hook('preAction', (_, verb) => {
    for (const [name, value] of Object.entries(targetFlagsOf(env)))
      verb.setOptionValue(name, verb.getOptionValue(name) ?? value)
  })
  await program.parseAsync(['site', ...args], { from: 'user' })
}
