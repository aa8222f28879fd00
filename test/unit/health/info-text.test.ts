import { expect, test } from 'vitest'
import { field } from '../../../shared/info/field.ts'
import { infoText } from '../../../shared/info/info.ts'
import { Args } from '../../../shared/resp/args.ts'

type Values = readonly (string | null)[]

test('the text of INFO follows lines that change, appear and vanish', () => {
  const fields = [0, 1, 2].map(i => field(`f${i}`, (values: Values) => values[i] ?? null))
  const sections = [{ title: 'S', usual: true, fields }]
  const text = (...values: Values) => infoText(sections, values, Args.of('INFO')).replaceAll('\r\n', '|')
  expect(text('a', 'b', 'c')).toBe('# S|f0:a|f1:b|f2:c|')
  expect(text('long', 'b', '')).toBe('# S|f0:long|f1:b|f2:|')
  expect(text('long', 'x\r\ny', '')).toBe('# S|f0:long|f1:x  y|f2:|')
  expect(text(null, 'x\r\ny', 'c')).toBe('# S|f1:x  y|f2:c|')
  expect(text('a', null, 'c')).toBe('# S|f0:a|f2:c|')
})
