// CustomResourceDefinitions are created, changed and deleted at one peer, while other peers learn of it late.

import { deepEqual, equal, notEqual } from 'node:assert/strict';
import { definitionOf, GEESE, openVersion } from '../actors/kinds/custom/sample-definitions.ts';
import { call, type ApiAnswer, type ApiCall } from './api-client.ts';
import { raiseStage, type Stage } from './stage.ts';

const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const GOOSE = 'geese.birds.example.com';
const FLOCK = '/apis/birds.example.com/v1/namespaces/default/geese';

/** Geese with at most so many wings. */
function winged(maximum: number) {
  const openAPIV3Schema = {
    type: 'object',
    properties: {
      spec: { type: 'object', properties: { wings: { type: 'integer', maximum } } },
    },
  };
  return definitionOf('birds.example.com', GEESE.spec.names, [
    openVersion('v1', { schema: { openAPIV3Schema } }),
  ]);
}

const goose = (name: string, wings: number) => ({ metadata: { name }, spec: { wings } });

/** Asks the peer with this number. */
const ask = (stage: Stage, peer: number, asked: ApiCall): Promise<ApiAnswer> =>
  call(stage.cluster, stage.cluster.up()[peer]!, asked);

/** Lets virtual time go on until the answer is there. */
async function answered(stage: Stage, asking: Promise<ApiAnswer>): Promise<ApiAnswer> {
  let answer: ApiAnswer | undefined;
  void asking.then((given) => (answer = given));
  await stage.until('an answer', () => answer !== undefined, 20_000);
  return answer!;
}

const post = (path: string, body: unknown): ApiCall => ({ method: 'POST', path, body });

describe('definitions in a simulated cluster', () => {
  for (const seed of [1, 2, 3]) {
    it(`are known to every peer that is asked after their first answer, seed ${seed}`, async () => {
      const stage = await raiseStage({ seed });
      equal((await answered(stage, ask(stage, 0, post(DEFINITIONS, winged(2))))).status, 201);
      const made = [0, 1, 2].map((peer) => ask(stage, peer, post(FLOCK, goose(`g${peer}`, 2))));
      for (const asking of made) equal((await answered(stage, asking)).status, 201);
    });

    it(`judge every object that is written after they have changed, seed ${seed}`, async () => {
      const stage = await raiseStage({ seed });
      await stage.create(DEFINITIONS, winged(8));
      const patch = { spec: winged(2).spec };
      const path = `${DEFINITIONS}/${GOOSE}`;
      const early = [0, 1, 2].map((peer) => ask(stage, peer, post(FLOCK, goose(`e${peer}`, 8))));
      const changed = await answered(stage, ask(stage, 1, { method: 'PATCH', path, body: patch }));
      equal(changed.status, 200);
      const late = [0, 1, 2].map((peer) => ask(stage, peer, post(FLOCK, goose(`l${peer}`, 8))));
      for (const asking of late) equal((await answered(stage, asking)).status, 422);
      for (const asking of early) notEqual((await answered(stage, asking)).status, 500);
      const looser = { spec: winged(9).spec };
      await answered(stage, ask(stage, 2, { method: 'PATCH', path, body: looser }));
      const free = [0, 1, 2].map((peer) => ask(stage, peer, post(FLOCK, goose(`f${peer}`, 9))));
      for (const asking of free) equal((await answered(stage, asking)).status, 201);
    });

    it(`leave nothing behind, seed ${seed}`, async () => {
      const stage = await raiseStage({ seed });
      await stage.create(DEFINITIONS, winged(2));
      await stage.create(FLOCK, goose('first', 2));
      const path = `${DEFINITIONS}/${GOOSE}`;
      const racing = [
        ask(stage, 1, { method: 'DELETE', path }),
        ...[0, 1, 2].map((peer) => ask(stage, peer, post(FLOCK, goose(`r${peer}`, 2)))),
      ];
      for (const asking of racing) notEqual((await answered(stage, asking)).status, 500);
      const { view } = stage.cluster.up()[0]!.life.peer.store;
      const left = () =>
        view.range('/registry/birds.example.com/', '/registry/birds.example.com0').kvs;
      const isGone = () => view.get(`/registry/customresourcedefinitions/${GOOSE}`) === undefined;
      await stage.until('the definition is gone', isGone, 30_000);
      deepEqual(left(), []);
      equal((await answered(stage, ask(stage, 2, post(FLOCK, goose('late', 2))))).status, 404);
      deepEqual(stage.cluster.failures, []);
    });
  }
});
