/* What the applications share. Each is run as `node <file> <directory of the libraries> <url> before|after`. */
import { createRequire } from 'node:module'

const [directory, address, phase] = process.argv.slice(2)

export const url = address
export const isBefore = phase === 'before'
export const library = createRequire(`${directory}/`)

const TOPICS = ['cat', 'dog', 'rain', 'tea']

/** In the place of a model: how often a text names each topic. */
function embed(text) {
  return TOPICS.map(topic => text.split(topic).length - 1 + 0.01)
}

export const embeddings = {
  dimensions: TOPICS.length,
  embedQuery: async text => embed(text),
  embedDocuments: async texts => texts.map(embed),
}
