// Handles flags before the command, as in `skein --peer X get pods`.

const WITH_VALUE = ['--peer', '--kubeconfig', '--context', '--zone', '--namespace', '-n'];

/** The number of words before the command's name, which are flags and their values. */
export function leadingLength(line: readonly string[]): number {
  let index = 0;
  while (index < line.length && line[index]!.startsWith('-')) {
    index += WITH_VALUE.includes(line[index]!) ? 2 : 1;
  }
  return index;
}
