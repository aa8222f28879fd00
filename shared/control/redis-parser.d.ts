// The types of redis-parser, which has none of its own.
declare module 'redis-parser' {
  interface ParserOptions {
    returnReply(reply: unknown): void
    returnError(error: Error): void
    returnFatalError(error: Error): void
    returnBuffers?: boolean
  }
  class RedisParser {
    constructor(options: ParserOptions)
    execute(chunk: Buffer): void
  }
  export default RedisParser
}
