/* The lines around each write to an append only file. */

/** The text of a file as another program would have written it. */
export function unframed(text: string): string {
  return text.replaceAll(/#(W:\d+|CRC:\w{8})\r\n/g, '')
}
