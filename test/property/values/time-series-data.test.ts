import { timeSeriesCommands } from '../../../server/commands/time-series/index.ts'
import { describePagedType } from './paged-contract.ts'

const SAMPLES = { small: 30, big: 12_000 }

describePagedType('TSDB-TYPE', {
  commands: timeSeriesCommands,
  fill(subject) {
    subject.say('TS.CREATE', 'small', 'CHUNK_SIZE', 96, 'LABELS', 'size', 'small')
    subject.say('TS.CREATE', 'big', 'CHUNK_SIZE', 256, 'LABELS', 'size', 'big')
    for (const [key, count] of Object.entries(SAMPLES)) {
      const samples = Array.from({ length: count }, (_, n) => [key, 10 * n + (n % 3), Math.sqrt(n)])
      for (let n = 0; n < count; n += 1000) subject.say('TS.MADD', ...samples.slice(n, n + 1000).flat())
    }
  },
  change(subject, key) {
    const { random } = subject
    const time = random.below(10 * SAMPLES[key])
    const destination = `${key}:${random.below(2)}`
    const encoding = random.pick(['COMPRESSED', 'UNCOMPRESSED'])
    subject.room.pass(random.below(30))
    if (random.chance(0.1)) {
      subject.say('TS.CREATE', destination, 'CHUNK_SIZE', 48, 'ENCODING', encoding)
      subject.say('TS.CREATERULE', key, destination, 'AGGREGATION', random.pick(['avg', 'twa', 'first']), 25)
    }
    const requests = [
      ['TS.ADD', key, '*', time],
      ['TS.ADD', key, time, random.unit(), 'ON_DUPLICATE', 'SUM'],
      ['TS.MADD', key, time, 1, key, '*', 'nan', destination, time, 2],
      ['TS.INCRBY', key, 0.5],
      ['TS.DEL', key, time, time + random.below(2000)],
      ['TS.ALTER', key, 'CHUNK_SIZE', 48 + 8 * random.below(30), 'LABELS', 'time', time],
      ['TS.RANGE', key, time, time + 500, 'AGGREGATION', 'twa,max', 50, 'EMPTY'],
      ['TS.MRANGE', time, time + 50, 'LATEST', 'WITHLABELS', 'FILTER', 'size=small'],
      ['TS.INFO', key],
      random.pick([
        ['TS.DELETERULE', key, destination],
        ['RENAME', destination, `${key}:0`],
        ['PEXPIRE', destination, 100],
      ]),
    ]
    subject.say(...random.pick(requests))
  },
})
