// Converts custom resources between the version that a client asked for and the stored version.

import { apiVersionOf } from '../kinds/kind-table.ts';
import type { KubernetesObject } from '../kinds/kinds.ts';
import type { ServedKind } from '../kinds/served-kinds.ts';
import type { Exchange } from './exchange.ts';
import type { ApiEvent, EventSink } from './request/api-request.ts';
import { StatusError } from './status.ts';
import { transition, type Matches, type ObjectEvent } from './watch/watch-events.ts';

type Asked = Pick<Exchange, 'gateway' | 'definition'>;

async function converted(
  { gateway }: Asked,
  kind: ServedKind,
  objects: readonly KubernetesObject[],
): Promise<readonly KubernetesObject[]> {
  const result = await gateway.convert(kind, objects);
  if (result.ok) return result.value;
  throw new StatusError(500, 'InternalError', result.error.message);
}

/** Throws 500 when the conversion webhook fails. */
export const inAskedVersion = (
  exchange: Asked,
  objects: readonly KubernetesObject[],
): Promise<readonly KubernetesObject[]> | readonly KubernetesObject[] =>
  exchange.definition.definedAt !== undefined &&
  objects.some(({ apiVersion }) => apiVersion !== apiVersionOf(exchange.definition.names))
    ? converted(exchange, exchange.definition, objects)
    : objects;

/** The object as it is written to the store. Throws 500 when the conversion webhook fails. */
export async function inStoredVersion(
  exchange: Asked,
  object: KubernetesObject,
): Promise<KubernetesObject> {
  const { gateway, definition } = exchange;
  if (definition.definedAt === undefined) return object;
  const stored = gateway.objects.view.kinds().stored(definition.id) ?? definition;
  const [written] = await converted(exchange, stored, [object]);
  return written!;
}

/**
 * The watch event for a change, after the selector is applied. `last` is the object's newest state, even if deleted.
 */
function selectedEvent(
  isGone: boolean,
  before: KubernetesObject | undefined,
  last: KubernetesObject,
  selects: Matches,
): ObjectEvent | undefined {
  const { resourceVersion = '' } = last.metadata ?? {};
  return isGone
    ? transition(last, undefined, resourceVersion, selects)
    : transition(before, last, resourceVersion, selects);
}

/** How many events may wait for their conversion. */
const WAITING_LIMIT = 1_000;

/** The objects in a watch event before version conversion. */
type Unconverted = Pick<ObjectEvent, 'object' | 'previous'>;

/**
 * Converts the objects of a watch in order before they are sent. With `selects`, an object that starts or stops
 * matching in the requested version is reported as added or deleted.
 */
export function convertingSink(
  exchange: Asked,
  sink: EventSink,
  present: (object: KubernetesObject) => unknown,
  selects: Matches | undefined,
): EventSink {
  let waiting = 0;
  let last: Promise<void> = Promise.resolve();
  let isOpen = true;
  const then = (work: () => Promise<void> | void): void => {
    waiting++;
    last = last.then(work).finally(() => waiting--);
  };
  const send = (event: ApiEvent): void => {
    if (isOpen && !sink.event(event)) isOpen = false;
  };
  const convert = async (event: ApiEvent): Promise<void> => {
    if (!isOpen) return;
    try {
      const { object, previous } = event.object as Unconverted;
      const old = selects === undefined || previous === undefined ? [] : [previous];
      const [now, before] = await inAskedVersion(exchange, [object, ...old]);
      const told =
        selects === undefined || event.type === 'BOOKMARK'
          ? { type: event.type, object: now! }
          : selectedEvent(event.type === 'DELETED', before, now!, selects);
      if (told !== undefined) send({ type: told.type, object: present(told.object) });
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      send({ type: 'ERROR', object: error.status });
      isOpen = false;
      sink.end();
    }
  };
  return {
    event: (event) => {
      if (!isOpen || waiting >= WAITING_LIMIT) return false;
      then(() => (event.type === 'ERROR' ? send(event) : convert(event)));
      return true;
    },
    ready: async () => {
      await last;
      await sink.ready();
    },
    end: () =>
      then(() => {
        if (isOpen) sink.end();
        isOpen = false;
      }),
  };
}
