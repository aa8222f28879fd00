/** Every user of a machine can read the arguments of its processes. */

const SECRET = /^-a|^--(.*pass(word)?|masterauth)(=|$)|:\/\/.*@|^>|^(requirepass|masterauth|auth)$/i

/** Gives the process this title in place of arguments that may hold a password. */
export function hideSecretArguments(title: string): void {
  const args = process.argv.slice(2)
  // `holdfast cli` needs the original bytes of an argument that is no UTF-8.
  if (args.some(arg => SECRET.test(arg)) && !args.join().includes('\ufffd')) process.title = title
}
