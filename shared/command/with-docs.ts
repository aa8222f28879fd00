/**
 * In the server's bundle, a definition lacks the fields that only COMMAND DOCS and HELP show. There this
 * module is replaced by one that loads them (bundle/command-docs.ts).
 */

/** The definition of a command with its summary, syntax and other documentation. */
export function withDocs<Definition extends { summary: string }>(definition: Definition): Definition {
  return definition
}
