// Expands `$(NAME)` in commands, arguments and variables, by Kubernetes' rules. Pure.

/**
 * The size limit for a container's variables and command together, in characters. Linux starts no program with more
 * than 6 MiB.
 */
export const ENVIRONMENT_LIMIT = 8 * 2 ** 20;

/**
 * Replaces `$(NAME)` by the value of a known variable; unknown references stay as they are. `$$` becomes `$`, so
 * `$$(NAME)` gives the text `$(NAME)`. Any other `$` stays. Undefined if the values exceed `limit` characters: each
 * variable may be twice as long as the previous one. `onUnknown` is called with the unresolved references.
 */
export function expandVariables(
  text: string,
  variables: Readonly<Record<string, string>>,
  limit: number = ENVIRONMENT_LIMIT,
  onUnknown?: (reference: string) => void,
): string | undefined {
  let length = 0;
  // After the last parenthesis, each `$(` would search the whole rest in vain.
  const end = text.lastIndexOf(')') + 1;
  const head = text
    .slice(0, end)
    .replace(/\$\$|\$\(([^)]*)\)/g, (match, name: string | undefined) => {
      if (name === undefined) return '$';
      if (!Object.hasOwn(variables, name)) {
        onUnknown?.(match);
        return match;
      }
      length += variables[name]!.length;
      return length > limit ? '' : variables[name]!;
    });
  return length > limit ? undefined : head + text.slice(end).replaceAll('$$', '$');
}
