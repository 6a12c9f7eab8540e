// Warns of byte amounts that are not whole: `512m` is half a byte, and 512Mi was probably meant. Pure.

import { formatQuantity, parseQuantity } from '../../values/quantity.ts';
import type { Warnings } from './deprecated-names.ts';

const ONE = 1_000_000_000n;

/** Of the given amounts, only those that count bytes are checked. */
export const fractionWarnings = (
  amounts: Readonly<Record<string, string | number>> | undefined,
  path: string,
  names: readonly string[] = ['memory', 'ephemeral-storage'],
): Warnings =>
  names.flatMap((name) => {
    const amount = parseQuantity(String(amounts?.[name] ?? '0'));
    if (amount === undefined || amount.nanos % ONE === 0n) return [];
    const text = JSON.stringify(formatQuantity(amount));
    return [`${path}[${name}]: fractional byte value ${text} is invalid, must be an integer`];
  });
