import { describe, expect, it } from 'vitest'
import { Args } from '../../../shared/resp/args.ts'

describe('arguments of a request', () => {
  it('copies bytes that must outlive the request', () => {
    const args = Args.of('SET', 'key')
    const key = args.bytes(1)
    const clone = args.clone()
    args.buf.fill(0)
    expect(Buffer.from(key).toString()).toBe('key')
    expect(clone.text(1)).toBe('key')
  })

  it('compares words ignoring case', () => {
    const args = Args.of('get', 'Ex', 'EXAT')
    expect([args.is(0, 'GET'), args.is(1, 'EX'), args.is(2, 'EX')]).toEqual([true, true, false])
  })

  it('tells keywords apart that differ only inside', () => {
    const args = Args.of('load', 'lead', 'l\0ad', '', 'load', 'lOAd')
    expect([0, 1, 2, 3, 4, 5].map(i => args.keyword(i))).toEqual(['LOAD', 'LEAD', 'L', '', 'LOAD', 'LOAD'])
  })

  it('ends a keyword at a zero byte', () => {
    const args = Args.of('ex\0', 'EX\0AT', 'E\0X', '\0EX', 'EXAT\0', 'E', '\0')
    const all = Array.from({ length: args.argc }, (_, i) => i)
    expect(all.filter(i => args.is(i, 'EX'))).toEqual([0, 1])
    expect(all.map(i => args.keyword(i))).toEqual(['EX', 'EX', 'E', '', 'EXAT', 'E', ''])
  })

  it('gives the arguments of a command inside a command', () => {
    const args = Args.of('COMMAND', 'GETKEYS', 'GET', 'k').from(2)
    expect([args.argc, args.text(0), args.text(1)]).toEqual([2, 'GET', 'k'])
    expect(Args.of('COMMAND').from(1).argc).toBe(0)
  })
})
