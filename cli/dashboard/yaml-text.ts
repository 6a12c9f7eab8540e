// Cuts the YAML that the API writes into the text that users see and edit, and puts an edited text together again.

const STATUS = /^status:.*\n(?:(?: .*)?\n)*/m;
const METADATA = /^metadata:.*\n(?:(?: .*)?\n)*/m;

function withoutMetadata(yaml: string, fields: string): string {
  const field = new RegExp(String.raw`^  (?:${fields}):.*\n(?:  [ -].*\n)*`, 'gm');
  return yaml.replace(METADATA, (block) => block.replaceAll(field, ''));
}

/** As kubectl shows an object. */
export const withoutManagedFields = (yaml: string): string =>
  withoutMetadata(yaml, 'managedFields');

/** Without the fields that the cluster writes, whose changes are no conflict with an edit. */
export const editableText = (yaml: string): string =>
  withoutMetadata(yaml, 'managedFields|resourceVersion|generation|uid|creationTimestamp').replace(
    STATUS,
    '',
  );

const BLOCK_START = /^metadata:[ \t]*(?:#.*)?\n(?=(?:\s*#.*\n|\s*\n)*( +))/m;
const FLOW_START = /^metadata:\s*\{/m;

/**
 * The edited text with the resourceVersion of the stored object, which makes the write conditional, and with its
 * status, which some custom resources would otherwise lose. Throws if the text has no metadata.
 */
export function manifestOf(text: string, stored: string): string {
  const metadata = METADATA.exec(stored)?.[0] ?? '';
  const version = /^ {2}(resourceVersion: .*)/m.exec(metadata)?.[1];
  const status = /^status:/m.test(text) ? '' : (STATUS.exec(stored)?.[0] ?? '');
  const whole = status === '' || text.endsWith('\n') ? text + status : `${text}\n${status}`;
  if (!BLOCK_START.test(text) && !FLOW_START.test(text)) {
    throw new Error('The object needs a line that starts with `metadata:`, followed by its name.');
  }
  if (version === undefined) return whole;
  return BLOCK_START.test(text)
    ? whole.replace(BLOCK_START, (start, indent: string) => `${start}${indent}${version}\n`)
    : whole.replace(FLOW_START, (start) => `${start} ${version},`);
}

/** The line of the edited text that became this line of its manifest. */
export function lineInEditor(text: string, line: number): number {
  const at = text.search(BLOCK_START);
  const isShifted = at >= 0 && line > text.slice(0, at).split('\n').length;
  return Math.min(isShifted ? line - 1 : line, text.split('\n').length);
}
