import { jsonCommands } from '../../../server/commands/json/index.ts'
import { describePagedType } from './paged-contract.ts'

const item = (n: number) => ({ n, text: 'x'.repeat(n % 90), tags: [n, 0.5, null] })
const list = (count: number): string =>
  JSON.stringify({ list: Array.from({ length: count }, (_, n) => item(n)) })

describePagedType('ReJSON-RL', {
  commands: jsonCommands,
  fill(subject) {
    subject.say('JSON.SET', 'small', '$', list(4))
    subject.say('JSON.SET', 'big', '$', list(4000))
  },
  change(subject, key) {
    const { random } = subject
    const n = random.below(key === 'big' ? 3000 : 5)
    const requests = [
      ['JSON.SET', key, `$.list[${n}]`, list(random.below(100))],
      ['JSON.NUMINCRBY', key, `$.list[${n}].n`, 1],
      ['JSON.STRAPPEND', key, `$.list[${n}].text`, '"more"'],
      ['JSON.ARRINSERT', key, '$.list', n, list(random.below(200))],
      ['JSON.ARRPOP', key, '$.list', n],
      ['JSON.DEL', key, `$.list[${n}:${n + random.below(60)}]`],
      ['JSON.MERGE', key, `$.list[${n}]`, '{"n":null,"new":true}'],
      ['JSON.MSET', key, `$.list[${n}].n`, 1, key, '$.other', n],
      ['JSON.GET', key, `$.list[${n}]..n`],
    ]
    subject.say(...requests[random.below(requests.length)])
  },
})
