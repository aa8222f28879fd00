/*
 * `logins-from`: the proxy logs in as a sentinel on its machine does. A copy of the secrets would be wrong
 * after `holdfast rotate-password`, while a sentinel saves the new ones in its file.
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { readConfig } from '../../shared/config/parse.ts'
import { configFiles } from '../../shared/io/disk/config-files.ts'

type Login = [user: string, password: string]

/**
 * All texts have one character per byte.
 * @param name of the primary; '' for any
 * @throws ConfigError
 */
export function loginsOfSentinel(path: string, name = ''): { server: Login; sentinel: Login } {
  const values = new Map<string, string>()
  for (const { argv } of readConfig({ file: path, stdin: null, options: null }, configFiles)) {
    const [topic = '', ...args] = argv?.slice(argv[0] === 'sentinel' ? 1 : 0) ?? []
    if (args.length === 1 || name === '' || args[0] === name) values.set(lowerCase(topic), args.at(-1) ?? '')
  }
  const value = (topic: string): string => values.get(topic) ?? ''
  return {
    server: [value('auth-user'), value('auth-pass')],
    sentinel: [value('sentinel-user'), value('sentinel-pass') || value('requirepass')],
  }
}
