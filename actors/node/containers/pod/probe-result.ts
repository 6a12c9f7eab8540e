// The possible results of a probe. Pure.

/**
 * An error text, or undefined for success. A warning is a success with a message for users. `unknown` means that the
 * probe could not run, for example while the engine is down, so it says nothing about the container.
 */
export type ProbeOutcome =
  | string
  | { readonly warning: string }
  | { readonly unknown: string }
  | undefined;

/** Why a probe did not succeed. Undefined for success. */
export function problemOf(outcome: ProbeOutcome): string | undefined {
  if (typeof outcome !== 'object') return outcome;
  return 'unknown' in outcome ? outcome.unknown : undefined;
}
