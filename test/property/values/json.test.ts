// Documents against plain objects as the model, and the parsers against arbitrary input.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { jsonCommands } from '../../../server/commands/json/index.ts'
import { JsonError } from '../../../server/values/json/limits.ts'
import { JsonParser } from '../../../server/values/json/parse.ts'
import { SeededRandom } from '../../simulation/world/random.ts'
import { expectSame } from '../../support/expect-same.ts'
import { runsOfSuite } from '../../support/suite.ts'
import { ServerRoom } from '../../unit/commands/server-room.ts'

const random = SeededRandom.fromState(Number(process.env.HOLDFAST_SEED ?? 1))
const isContainer = value => typeof value === 'object' && value !== null
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`

/** Its strings have what could mislead a reader that looks for commas and brackets. */
function anyValue(size: number) {
  if (size < 2) return random.pick([null, true, random.below(1000), '],"\\{,'.repeat(random.below(20))])
  const count = random.below(random.pick([4, 60]))
  const values = Array.from({ length: count }, () => anyValue(size / count - 1))
  return random.chance(0.5) ? values : Object.fromEntries(values.map((value, n) => [`k${n}`, value]))
}

/** A path into the model, with the container and the name or index of its value. */
function anyPlace(model) {
  let place = { path: '$.root', parent: model, name: 'root' }
  for (let value = model.root; isContainer(value) && random.chance(0.8); value = value[place.name]) {
    const name = random.pick([...Object.keys(value), ...(Object.keys(value).length === 0 ? [null] : [])])
    if (name === null) break
    const index = random.chance(0.5) ? name : name - value.length
    place = { path: place.path + (Array.isArray(value) ? `[${index}]` : `.${name}`), parent: value, name }
  }
  return place
}

/** Changes the model, and returns the request that does the same. */
function anyChange(model): unknown[] {
  const { path, parent, name } = anyPlace(model)
  const old = parent[name]
  const value = anyValue(random.pick([1, 30, 3000]))
  const text = JSON.stringify(value)
  if (Array.isArray(old) && random.chance(0.8)) {
    const at = random.below(old.length + 1)
    if (random.chance(0.7)) return old.splice(at, 0, value) && ['JSON.ARRINSERT', path, at, text]
    parent[name] = old.filter((_, n) => n < at || (n - at) % 2 === 1)
    return ['JSON.DEL', `${path}[${at}::2]`]
  }
  if (isContainer(old) && !Array.isArray(old) && random.chance(0.8)) {
    const added = `k${random.below(80)}`
    old[added] = value
    return ['JSON.SET', `${path}.${added}`, text]
  }
  if (parent !== model && random.chance(0.3)) {
    if (Array.isArray(parent)) parent.splice(Number(name), 1)
    else delete parent[name]
    return ['JSON.DEL', path]
  }
  parent[name] = value
  return ['JSON.SET', path, text]
}

function descendants(value, name: string): unknown[] {
  if (!isContainer(value)) return []
  return [
    ...(name in value ? [value[name]] : []),
    ...Object.values(value).flatMap(each => descendants(each, name)),
  ]
}

it('a document stays equal to its model, short or in pages', () => {
  const room = new ServerRoom({}, jsonCommands)
  const say = (name, ...words): string => room.raw([name, 'd', ...words.map(String)])
  let longest = 0
  for (const size of [5, 300, 20_000]) {
    const model = { root: [anyValue(size), anyValue(size)] }
    say('JSON.SET', '$', JSON.stringify(model))
    for (let n = 0; n < 120; n++) {
      say(...anyChange(model))
      const { path, parent, name } = anyPlace(model)
      expectSame(say('JSON.GET', path), bulk(JSON.stringify([parent[name]])))
      if (Array.isArray(parent[name]))
        expectSame(say('JSON.ARRLEN', path), `*1\r\n:${parent[name].length}\r\n`)
      if (n % 20 !== 0) continue
      longest = Math.max(longest, JSON.stringify(model).length)
      expectSame(say('JSON.GET'), bulk(JSON.stringify(model)))
      expectSame(say('JSON.GET', '$..k7'), bulk(JSON.stringify(descendants(model, 'k7'))))
    }
  }
  expect(longest).toBeGreaterThan(100_000)
})

/** Replaces, adds or removes a few characters. */
function damaged(text: string, characters: string): string {
  const parts = [...text]
  for (let n = random.below(3); n > 0; n--) {
    const added = random.chance(0.7) ? [random.pick([...characters])] : []
    parts.splice(random.below(parts.length + 1), random.below(2), ...added)
  }
  return parts.join('')
}

it('the parser takes what JSON.parse takes, with the same meaning', async () => {
  const parser = new JsonParser()
  const tried = (parse: () => string, refusal): unknown => {
    try {
      return JSON.parse(parse())
    } catch (error) {
      if (!(error instanceof refusal)) throw error
      return 'refused'
    }
  }
  await fc.assert(
    fc.property(fc.json({ stringUnit: 'grapheme', maxDepth: 4 }), valid => {
      const text = damaged(valid, '{}[]",:\\ \n-+.e019utné')
      const bytes = Buffer.from(text)
      const ours = tried(() => {
        parser.parse(bytes, 0, bytes.length, 128)
        return Buffer.from(parser.take().bytes).toString()
      }, JsonError)
      // JSON.parse also takes numbers beyond the largest double.
      if (!/e\+?\d{3}/.test(text)) expect(ours).toEqual(tried(() => text, SyntaxError))
    }),
    { numRuns: runsOfSuite(3000) },
  )
})

it('any path gets an answer, and leaves a valid document', () => {
  const room = new ServerRoom({}, jsonCommands)
  const paths = [
    '$..a[?(@.b>=1&&@["c"]=~"x"||!@.d)]',
    ".a[0,-1]['b']",
    '$.*[1:5:2]..*',
    '$[?@==$.a[0].b]',
    '$..[?(@.b + 1) * 2 in [4,{"a":[]}]||@~ size 1]',
    '$.a.append(count($..b)).last()',
  ]
  const names = ['JSON.GET', 'JSON.DEL', 'JSON.CLEAR', 'JSON.TOGGLE', 'JSON.ARRPOP', 'JSON.RESP']
  let refused = 0
  for (let n = 0; n < 4000; n++) {
    room.say('JSON.SET d $ {"a":[{"b":1,"c":"x"},[true,2,[3]],{"d":null}],"e":1}')
    const path = damaged(random.pick(paths), '$@.*[]()?!&|=<~,:\'"\\ -01ab\xff')
    const request = n % 4 === 0 ? ['JSON.SET', 'd', path, '{"b":[]}'] : [random.pick(names), 'd', path]
    if (room.raw(request).startsWith('-ERR')) refused++
    const stored = room.raw(['JSON.GET', 'd']).split('\r\n')[1]
    if (stored !== '') expectSame(JSON.stringify(JSON.parse(stored)).length, stored.length)
  }
  expect(refused).toBeGreaterThan(500)
  expect(refused).toBeLessThan(3500)
})
