/** Lets the program of a pod replace `control-token` while the process runs, as in serving-news.ts. */
import { channel } from 'node:diagnostics_channel'

export const TOKEN_CHANNEL = 'holdfast.token'

export interface TokenNews {
  /** A subscriber may set another. */
  token: string
}

const tokens = channel(TOKEN_CHANNEL)

export function currentToken(configured: string): string {
  const news: TokenNews = { token: configured }
  tokens.publish(news)
  return news.token
}
