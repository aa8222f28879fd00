/** A command's syntax as people read it, in HELP and in docs/commands.md. */
import { type Argument, parseSyntax } from './syntax.ts'

/** How values and choices are marked. Optional parts are always in brackets. */
export interface Notation {
  value(name: string): string
  /** Between alternatives. */
  or: string
  /** Around alternatives that no brackets enclose. */
  choice(alternatives: string): string
}

/** The arguments in `syntax`, without their types, versions and names of groups. */
export function usageOf(syntax: string, notation: Notation): string {
  return parseSyntax(syntax)
    .map(argument => written(argument, notation))
    .join(' ')
}

function written(argument: Argument, notation: Notation): string {
  const { type, token, optional, multiple, multipleToken } = argument
  const keyword = type === 'pure-token' || token === null ? '' : `${token} `
  const plain = bare(argument, notation)
  const once = type === 'oneof' && (!optional || keyword !== '') ? notation.choice(plain) : plain
  const more = multiple ? ` [${multipleToken ? keyword : ''}${once} ...]` : ''
  return optional ? `[${keyword}${once}${more}]` : `${keyword}${once}${more}`
}

/** An argument once, without its keyword. */
function bare({ type, token, display, name, parts }: Argument, notation: Notation): string {
  if (type === 'pure-token') return token || '""'
  if (parts.length === 0) return notation.value(display ?? name)
  return parts.map(part => written(part, notation)).join(type === 'oneof' ? notation.or : ' ')
}
