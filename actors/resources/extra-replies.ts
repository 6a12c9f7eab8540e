// Builds the answers of Skein's own API resources.

import { failed, ok, SkeinError, type Result } from '../../runtime/index.ts';
import type { ExtraReply } from '../api/extra-resources.ts';

export const apiVersion = 'skein.dev/v1';

export const reply = (body: unknown): Promise<Result<ExtraReply>> => Promise.resolve(ok({ body }));

export const refuse = (
  code: 'forbidden' | 'invalid' | 'not-found' | 'overloaded',
  sentence: string,
): Promise<Result<never>> => Promise.resolve(failed(new SkeinError(code, sentence)));

/** Converts Unix milliseconds to ISO text for users and programs. Undefined stays undefined. */
export function timeText(ms: number): string;
export function timeText(ms: number | undefined): string | undefined;
export function timeText(ms: number | undefined): string | undefined {
  return ms === undefined ? undefined : new Date(ms).toISOString();
}

/** A value as a client receives it. JSON has no `undefined`, so such fields are absent. */
export type Sent<T> = T extends readonly (infer Item)[]
  ? readonly Sent<Item>[]
  : T extends object
    ? { readonly [Key in keyof T as undefined extends T[Key] ? never : Key]: Sent<T[Key]> } & {
        readonly [Key in keyof T as undefined extends T[Key] ? Key : never]?: Sent<
          Exclude<T[Key], undefined>
        >;
      }
    : T;

/** The object that a function builds for a reply, as a client receives it. The CLI is compiled against these types. */
export type BuiltBy<Build extends (...args: never[]) => unknown> = Sent<Awaited<ReturnType<Build>>>;
