/** FILTER and GEOFILTER, the options that say what a query would have between brackets. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { SearchError } from '../error.ts'
import { numberOf } from '../words.ts'
import type { OptionFilter, QueryOptions } from './options.ts'
import { type Bracketed, circleOf, METRES } from './parse-values.ts'

export function bracketedOf(
  { type, values }: OptionFilter,
  { dialect, parameters }: QueryOptions,
): Bracketed {
  const [a = '', b = '', radius = '', unit = ''] = values.map(value =>
    value.replace(/\$(\w+)$/, (whole, name: string) => parameters.get(name) ?? whole),
  )
  const number = (text: string, what: string): number => {
    if (text === '' && dialect > 1) throw new SearchError('Numeric/Geo filter value/s cannot be empty')
    const value = text === '' ? 0 : numberOf(text)
    if (Number.isNaN(value)) throw new SearchError(`Bad ${what}: ${text.slice(0, 128)}`)
    return value
  }
  if (type === 'NUMERIC') {
    const [excludesMin, excludesMax] = [a.startsWith('('), b.startsWith('(')]
    const min = number(a.slice(Number(excludesMin)), 'lower range')
    return {
      interval: { min, max: number(b.slice(Number(excludesMax)), 'upper range'), excludesMin, excludesMax },
    }
  }
  if (!METRES.has(lowerCase(unit))) throw new SearchError(`Unknown distance unit ${unit.slice(0, 128)}`)
  const [longitude, latitude] = [number(a, 'arguments for <lon>'), number(b, 'arguments for <lat>')]
  return circleOf(longitude, latitude, number(radius, 'arguments for <radius>'), unit)
}
