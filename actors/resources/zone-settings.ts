// Settings of a zone as an API resource: one object named `zone`, stored in one record, and changed by a create.

import type { z } from 'zod';
import { unchangedKey } from '../../consensus/index.ts';
import type { Operation, Store, TypedRecord } from '../../consensus/index.ts';
import { failed, ok, SkeinError, type Result } from '../../runtime/index.ts';
import type { ExtraRequest, ExtraResource } from '../api/extra-resources.ts';
import { inNameOf } from '../objects/store/object-store.ts';
import type { Behalf } from '../objects/store/write-origin.ts';
import { apiVersion, refuse, reply, type Sent } from './extra-replies.ts';

const NAME = 'zone';

/** The object of a settings resource. */
export type SettingsObject<Shown> = Sent<Shown & { readonly metadata: { readonly name: string } }>;

type Records = Pick<Store, 'view' | 'transact'>;

interface ZoneSettings<Change, Value> extends Pick<ExtraResource, 'plural' | 'singular' | 'kind'> {
  readonly description: string;
  readonly record: TypedRecord<Value>;
  readonly spec: z.ZodType<Change>;
  readonly show: () => { readonly spec: object; readonly status?: object };
  /** The value to store after the change. */
  readonly change: (change: Change, request: ExtraRequest) => Result<NoInfer<Value>>;
}

export function zoneSettings<Change, Value>(
  store: Records,
  settings: ZoneSettings<Change, Value>,
): ExtraResource {
  const { plural, singular, kind, description, record, spec } = settings;
  const object = (): object => ({ kind, apiVersion, metadata: { name: NAME }, ...settings.show() });

  const set: ExtraResource['handler'] = async (request) => {
    const change = parseSpec(spec, request);
    const next = change.ok ? settings.change(change.value, request) : change;
    if (!next.ok) return next;
    const writes = record.update(store.view, next.value);
    const written = await writeRecords(
      store,
      writes.length > 0 ? writes : [record.put(next.value)],
      request.behalf,
      `${kind} ${NAME}`,
    );
    return written.ok ? reply(object()) : written;
  };

  return {
    plural,
    singular,
    kind,
    description,
    spec,
    verbs: ['get', 'list', 'create'],
    handler: (request) => {
      const { verb, name } = request;
      if (name !== '' && name !== NAME) {
        return refuse('not-found', `the only ${kind} is named ${NAME}, not ${name}`);
      }
      if (verb === 'create') return set(request);
      if (verb === 'get') return reply(object());
      return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items: [object()] });
    },
  };
}

/** The request's `spec`. An error names the first invalid field, and its value if that is a scalar. */
export function parseSpec<T>(schema: z.ZodType<T>, { body }: ExtraRequest): Result<T> {
  const parsed = schema.safeParse(body['spec'], { reportInput: true });
  if (parsed.success) return ok(parsed.data);
  const { path, message, input } = parsed.error.issues[0]!;
  const isScalar = input !== undefined && typeof input !== 'object';
  const given = isScalar ? `, not ${JSON.stringify(input).slice(0, 100)}` : '';
  return failed(new SkeinError('invalid', `${['spec', ...path].join('.')}: ${message}${given}`));
}

/** Writes records, unless one of them has changed since this peer's view of it. */
export async function writeRecords(
  store: Records,
  success: readonly (Operation & { readonly key: string })[],
  behalf: Behalf,
  what: string,
): Promise<Result<void>> {
  const compare = success.map(({ key }) => unchangedKey(store.view, key));
  const written = await store.transact({ compare, success }, inNameOf(behalf));
  if (!written.ok) return written;
  if (written.value.succeeded) return ok(undefined);
  return failed(new SkeinError('overloaded', `${what} was changed concurrently: try again`));
}
