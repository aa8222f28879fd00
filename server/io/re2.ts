/** The library for regular expressions, as a bundle of its own. */
export { RE2JS } from 're2js'
