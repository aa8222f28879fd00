/**
 * The name under which OpenSSL looks for a CA in a directory, as `openssl x509 -hash` prints it: the first
 * four bytes, in reverse, of the SHA-1 of the subject in a canonical form. Node does not compute it.
 */
import { lowerCase, wordsOf } from '../../bytes/ascii.ts'

/** An element of DER. */
interface Element {
  readonly tag: number
  readonly content: Buffer
}

const UTF8_STRING = 0x0c
const UNIVERSAL_STRING = 0x1c
const BMP_STRING = 0x1e
/** PrintableString, T61String, IA5String, VisibleString. */
const BYTE_STRINGS = [0x13, 0x14, 0x16, 0x1a]
const VERSION = 0xa0

/** @param der a certificate that OpenSSL has parsed */
export function subjectHash(der: Buffer): string {
  const fields = elementsOf(elementsOf(elementsOf(der)[0]!.content)[0]!.content)
  // Serial number, signature algorithm, issuer and validity come first.
  const subject = fields[fields[0]!.tag === VERSION ? 5 : 4]!
  const parts = elementsOf(subject.content).map(({ tag, content }) => {
    const attributes = elementsOf(content).map(attribute => {
      const [type, value] = elementsOf(attribute.content) as [Element, Element]
      return encode({ tag: attribute.tag, content: Buffer.concat([encode(type), encode(canonical(value))]) })
    })
    return encode({ tag, content: Buffer.concat(attributes.sort(Buffer.compare)) })
  })
  const digest = process.getBuiltinModule('node:crypto').hash('sha1', Buffer.concat(parts), 'buffer')
  return digest.readUInt32LE(0).toString(16).padStart(8, '0')
}

/** A string becomes UTF-8, in lower case, with single spaces between its words. */
function canonical(value: Element): Element {
  const text = textOf(value)
  return text === null
    ? value
    : { tag: UTF8_STRING, content: Buffer.from(lowerCase(wordsOf(text).join(' '))) }
}

function textOf({ tag, content }: Element): string | null {
  if (tag === UTF8_STRING) return content.toString('utf8')
  if (BYTE_STRINGS.includes(tag)) return content.toString('latin1')
  if (tag !== BMP_STRING && tag !== UNIVERSAL_STRING) return null
  const width = tag === BMP_STRING ? 2 : 4
  const points = Array.from({ length: content.length / width }, (_, i) =>
    content.readUIntBE(i * width, width),
  )
  return String.fromCodePoint(...points)
}

/**
 * The elements that follow each other in `bytes`.
 * @throws RangeError if one is incomplete
 */
export function elementsOf(bytes: Buffer): Element[] {
  const elements: Element[] = []
  for (let at = 0; at < bytes.length;) {
    const first = bytes.readUInt8(at + 1)
    const digits = first < 0x80 ? 0 : first - 0x80
    const start = at + 2 + digits
    const end = start + (first < 0x80 ? first : bytes.readUIntBE(at + 2, digits))
    if (end > bytes.length) throw new RangeError('truncated data')
    elements.push({ tag: bytes[at]!, content: bytes.subarray(start, end) })
    at = end
  }
  return elements
}

function encode({ tag, content }: Element): Buffer {
  const digits: number[] = []
  for (let rest = content.length; rest > 0; rest >>>= 8) digits.unshift(rest & 0xff)
  const length = content.length < 0x80 ? [content.length] : [0x80 + digits.length, ...digits]
  return Buffer.concat([Buffer.from([tag, ...length]), content])
}
