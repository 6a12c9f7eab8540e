// The subresource pods/binding: lets a user's own scheduler assign a pod to a node, within the node's free resources.

import { isObject } from '../../../runtime/index.ts';
import { allocationKey, bindTransaction } from '../../objects/scheduling/allocation.ts';
import { withWriterMark } from '../../objects/pod-admission/volume-writer.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { answer, namesOf, type Exchange } from '../exchange.ts';
import { lookUp } from '../reads/get.ts';
import type { ApiResponse } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import { decodeObject } from '../request/body.ts';
import { conflict, invalid, notFound } from '../status.ts';
import { admitOther } from './admission-step.ts';
import { dryRunOf } from './change.ts';
import { catchUp, commit, ATTEMPTS_LIMIT } from './commit.ts';
import { checkDuplicateFields } from './strict-fields.ts';

const BINDINGS = { group: '', plural: 'bindings', kind: 'Binding' } as const;
const NODES = { group: '', plural: 'nodes', kind: 'Node' } as const;

/** The node in the request body. Throws 422. */
function targetOf({ route }: Exchange, { target }: JsonObject): string {
  const { kind = '', name = '' } = isObject(target) ? target : {};
  if (kind !== '' && kind !== 'Node') {
    const message = `Unsupported value: ${JSON.stringify(kind)}: supported values: "Node", "<empty>"`;
    const cause = { reason: 'FieldValueNotSupported', message, field: 'target.kind' };
    throw invalid(BINDINGS, route.name, [cause]);
  }
  if (typeof name === 'string' && name !== '') return name;
  const cause = { reason: 'FieldValueRequired', message: 'Required value', field: 'target.name' };
  throw invalid(BINDINGS, route.name, [cause]);
}

/**
 * Answers pods/binding. Throws 404 when the pod or the node does not exist, and 409 when the pod is already bound or
 * the node lacks resources.
 */
export async function bind(exchange: Exchange): Promise<ApiResponse> {
  const { gateway, request, route } = exchange;
  const given = decodeObject(request.body, request.headers['content-type']);
  checkDuplicateFields(exchange, 'Binding');
  const kind = { group: '', version: 'v1', kind: 'Binding' };
  const body = await admitOther(exchange, 'CREATE', kind, given);
  const target = targetOf(exchange, body);
  const uid = isObject(body['metadata']) ? (body['metadata']['uid'] ?? '') : '';
  const isDryRun = dryRunOf(exchange);
  for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
    const newest = await catchUp(exchange);
    const pod = lookUp(exchange, 'Pod', route.namespace, route.name, newest);
    if (pod === undefined) throw notFound(namesOf(exchange), route.name);
    if (uid !== '' && uid !== pod.metadata?.uid) {
      throw conflict(namesOf(exchange), route.name, `the pod's uid is not ${JSON.stringify(uid)}`);
    }
    const node = lookUp(exchange, 'Node', '', target, newest);
    if (node === undefined) throw notFound(NODES, target);
    const transaction = bindTransaction({
      pods: [withWriterMark(pod as Stored<'Pod'>, gateway.objects)],
      node: node as Stored<'Node'>,
      record: gateway.store.view.get(allocationKey(target)),
      now: timestamp(gateway.clock.wallMs()),
    });
    if (!transaction.ok) {
      throw conflict(namesOf(exchange), route.name, transaction.error.message);
    }
    const { writes, also } = transaction.value;
    if (isDryRun || (await commit(exchange, writes, also)) !== undefined) {
      const success = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success' };
      return answer(exchange, { ...success, code: 201 }, 201);
    }
  }
  throw conflict(namesOf(exchange), route.name);
}
