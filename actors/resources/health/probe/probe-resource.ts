// The probe as an API resource: creating one probes nodes, and answers with their results.

import { z } from 'zod';
import type { Member, Mesh } from '../../../../mesh/index.ts';
import type { Clock } from '../../../../runtime/index.ts';
import { nodeOf } from '../../../api/authorization/node-authorizer.ts';
import type { ExtraResource } from '../../../api/extra-resources.ts';
import { hasPassed, type ProbeResult, type ProbeStep } from '../../../node/health/probe-result.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { NodeParts } from '../../peer-parts.ts';
import { apiVersion, refuse, reply, type BuiltBy } from '../../extra-replies.ts';
import { withResponse } from './probe-protocol.ts';
import { step } from './probe-steps.ts';

const KIND = 'Probe';
const NODES_LIMIT = 10;

const specSchema = z.object({ node: z.string().optional() }).default({});

export interface ProbeResourceDependencies {
  readonly mesh: Pick<Mesh, 'self' | 'memberNamed' | 'openStream'>;
  readonly objects: { readonly view: Pick<ObjectView, 'list'> };
  /** Undefined at a witness. */
  readonly work: Pick<NodeParts, 'probe'> | undefined;
  readonly clock: Clock;
}

export function probes(deps: ProbeResourceDependencies): ExtraResource {
  const { mesh, objects, work, clock } = deps;
  const probe = async (member: Member): Promise<ProbeResult> => {
    const { name: node = '', isWitness } = member.facts;
    const notProbed = (outcome: ProbeStep['outcome'], why: string): ProbeResult => ({
      node,
      atMs: clock.wallMs(),
      steps: [step('pod', outcome, `not probed: ${why}`)],
    });
    if (isWitness === true) return notProbed('skipped', 'a witness runs no pods');
    if (member.peer === mesh.self && work?.probe !== undefined) return work.probe.run();
    if (member.status !== 'alive') return notProbed('failed', `its peer is ${member.status}`);
    return withResponse(deps, member.peer, 'run', (result) =>
      result.ok ? { ...result.value, node } : notProbed('failed', result.error.message),
    );
  };
  /** Prefers the newest nodes, which are the least proven. */
  const candidates = (): readonly Member[] =>
    objects.view
      .list('Node')
      .map(({ metadata }) => metadata)
      .sort((a, b) => (b.creationTimestamp ?? '').localeCompare(a.creationTimestamp ?? ''))
      .flatMap(({ name }) => mesh.memberNamed(name) ?? []);

  return {
    plural: 'probes',
    singular: 'probe',
    kind: KIND,
    description:
      'Starts a test pod on `node`, or on up to ten nodes, and responds with the result of each ' +
      'step. See `skein doctor --probe`.',
    spec: specSchema,
    verbs: ['create'],
    isUnlisted: true,
    handler: async ({ body, user }) => {
      const spec = specSchema.safeParse(body['spec']);
      if (!spec.success) return refuse('invalid', `spec: ${z.prettifyError(spec.error)}`);
      const { node } = spec.data;
      const own = nodeOf(user);
      if (own !== undefined && own !== node) {
        const remedy = `add --node ${own}, or use an administrator's kubeconfig`;
        return refuse('forbidden', `a machine may probe only its own node: ${remedy}`);
      }
      const named = node === undefined ? undefined : mesh.memberNamed(node);
      if (node !== undefined && named === undefined) {
        return refuse('invalid', `no peer is named "${node}": see skein peers`);
      }
      const members = named === undefined ? candidates() : [named];
      const results = await Promise.all(members.slice(0, NODES_LIMIT).map(probe));
      return reply(probeObject(spec.data, results, members.length - results.length));
    },
  };
}

function probeObject(
  spec: z.infer<typeof specSchema>,
  results: readonly ProbeResult[],
  omitted: number,
) {
  const status = {
    passed: results.every(hasPassed),
    nodes: results
      .map(({ node: name, steps }) => ({ name, steps }))
      .sort((a, b) => a.name.localeCompare(b.name)),
    omitted,
  };
  return { apiVersion, kind: KIND, spec, status };
}

export type Probe = BuiltBy<typeof probeObject>;
