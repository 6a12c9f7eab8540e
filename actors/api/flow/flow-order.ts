// Classifies API requests into priority levels and flows, by the zone's FlowSchemas.

import type { FlowSchema, PriorityLevelConfiguration } from 'kubernetes-types/flowcontrol/v1.d.ts';
import { BUILT_IN_LEVELS } from '../../kinds/flowcontrol/built-in-levels.ts';
import { BUILT_IN_SCHEMAS } from '../../kinds/flowcontrol/built-in-schemas.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { Attributes } from '../authorization/attributes.ts';
import type { User } from '../request/api-request.ts';
import { schemaMatches } from './flow-rules.ts';
import { levelLimits, type LevelLimits } from './level-limits.ts';

export interface FlowClassification {
  /** The name of the priority level. */
  readonly level: string;
  /** The name of the flow, whose requests take turns. */
  readonly flow: string;
  /** How many seats the request needs; 0 for health checks, which are answered at once under any load. */
  readonly width: number;
  /** The response headers that identify the FlowSchema and the priority level. */
  readonly headers: Readonly<Record<string, string>>;
}

export interface FlowOrder {
  /** Classifies a request. `limit` is the `limit` query parameter of a list request. */
  readonly placeOf: (user: User, asked: Attributes, limit: string) => FlowClassification;
  readonly levels: () => ReadonlyMap<string, LevelLimits>;
}

/** A complete list needs much memory and time, so it takes several seats. */
const WHOLE_LIST_WIDTH = 5;

const HEALTH = /^\/(healthz|livez|readyz|version)(\/|$)/;

function widthOf(asked: Attributes, limit: string): number {
  if (asked.type === 'path') return HEALTH.test(asked.path) ? 0 : 1;
  return asked.verb === 'list' && (limit === '' || limit === '0') ? WHOLE_LIST_WIDTH : 1;
}

/** Each user always has a separate flow. With ByNamespace, each namespace is a separate flow as well. */
const flowOf = ({ metadata, spec }: FlowSchema, user: User, asked: Attributes): string =>
  spec?.distinguisherMethod?.type === 'ByNamespace' && asked.type === 'resource'
    ? `${metadata?.name}/${user.name}/${asked.namespace}`
    : `${metadata?.name}/${user.name}`;

interface Compiled {
  readonly schemas: readonly FlowSchema[];
  readonly levels: ReadonlyMap<string, LevelLimits>;
  readonly uids: ReadonlyMap<string, string>;
}

/** The stored objects, and the built-in ones that are not stored yet. */
function withBuiltIns<T extends KubernetesObject>(stored: readonly T[], all: readonly T[]): T[] {
  const names = new Set(stored.map(({ metadata }) => metadata?.name));
  return [...stored, ...all.filter(({ metadata }) => !names.has(metadata?.name))];
}

const precedence = ({ spec }: FlowSchema): number => spec?.matchingPrecedence ?? 0;

function compile(view: Pick<ObjectView, 'list'>): Compiled {
  const configured: readonly PriorityLevelConfiguration[] = withBuiltIns(
    view.list('PriorityLevelConfiguration'),
    BUILT_IN_LEVELS,
  );
  const levels = levelLimits(configured);
  const schemas = withBuiltIns<FlowSchema>(view.list('FlowSchema'), BUILT_IN_SCHEMAS)
    .filter(({ spec }) => levels.has(spec?.priorityLevelConfiguration.name ?? ''))
    .toSorted(
      (one, other) =>
        precedence(one) - precedence(other) ||
        ((one.metadata?.name ?? '') < (other.metadata?.name ?? '') ? -1 : 1),
    );
  const uids = configured.map(
    ({ metadata }) => [metadata?.name ?? '', metadata?.uid ?? ''] as const,
  );
  return { schemas, levels, uids: new Map(uids) };
}

/** Watches the FlowSchemas and priority levels in the view, for as long as the view exists. */
export function createFlowOrder(view: Pick<ObjectView, 'list' | 'watch'>): FlowOrder {
  let compiled: Compiled | undefined;
  view.watch(['FlowSchema', 'PriorityLevelConfiguration'], () => {
    compiled = undefined;
  });
  const current = (): Compiled => (compiled ??= compile(view));
  return {
    placeOf: (user, asked, limit) => {
      const { schemas, uids } = current();
      // The last FlowSchema matches every user who has a group, and is also the fallback for users without any group.
      const schema = schemas.find((one) => schemaMatches(one, user, asked)) ?? schemas.at(-1)!;
      const level = schema.spec?.priorityLevelConfiguration.name ?? '';
      const uid = schema.metadata?.uid;
      const levelUid = uids.get(level);
      return {
        level,
        flow: flowOf(schema, user, asked),
        width: widthOf(asked, limit),
        headers:
          uid === undefined || levelUid === undefined || levelUid === ''
            ? {}
            : {
                'x-kubernetes-pf-flowschema-uid': uid,
                'x-kubernetes-pf-prioritylevel-uid': levelUid,
              },
      };
    },
    levels: () => current().levels,
  };
}
