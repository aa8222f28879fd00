/** The answers of S3 and STS. Anybody may have answered, so every element may be missing. */
import { XMLParser } from 'fast-xml-parser'

interface Answer {
  readonly Error?: { readonly Code?: string }
  readonly ErrorResponse?: Answer
  readonly ListBucketResult?: {
    readonly Contents?: readonly { readonly Key?: string; readonly Size?: string }[]
    readonly CommonPrefixes?: readonly { readonly Prefix?: string }[]
    readonly IsTruncated?: string
    readonly NextContinuationToken?: string
  }
  readonly AssumeRoleWithWebIdentityResponse?: {
    readonly AssumeRoleWithWebIdentityResult?: { readonly Credentials?: Readonly<Record<string, unknown>> }
  }
}

const parser = new XMLParser({
  parseTagValue: false,
  trimValues: false,
  // Without it, references by number stay as they are.
  htmlEntities: true,
  isArray: name => name === 'Contents' || name === 'CommonPrefixes',
})

/** Empty if it is no whole XML. The parser's message would quote the answer. */
export function readXml(xml: string): Answer {
  try {
    return parser.parse(xml, true)
  } catch {
    return {}
  }
}

/** Of an error only the code is ever repeated: its message may quote the credentials. */
export function errorCodeIn(xml: string): string {
  const answer = readXml(xml)
  return (
    /^[A-Za-z.]{1,64}$/.exec((answer.ErrorResponse ?? answer).Error?.Code ?? '')?.[0] ?? 'an unknown error'
  )
}
