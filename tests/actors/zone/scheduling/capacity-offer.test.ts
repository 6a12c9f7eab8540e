import { deepEqual, equal } from 'node:assert/strict';
import { offerFor } from '../../../../actors/zone/scheduling/capacity-offer.ts';
import { clusterView, nodeView, waitingPod } from './cluster.ts';

const priced = (price: string) => ({ annotations: { 'skein.dev/price': price } });
const requestFor = (count: number, cpu: string) => ({
  pod: waitingPod('web', {}, { cpu, memory: '1Gi' }).pod,
  handler: undefined,
  count,
  running: [],
});

describe('an offer to another zone', () => {
  it('says how many replicas fit, priced by their fraction of each machine', () => {
    const view = clusterView([
      nodeView('cheap', { ...priced('0.4'), cpu: '4' }),
      nodeView('dear', { ...priced('2'), cpu: '4' }),
    ]);
    const { fits, isPriced } = offerFor(view, requestFor(20, '1'));
    deepEqual(fits, [
      { price: 0.1, count: 4 },
      { price: 0.5, count: 4 },
    ]);
    equal(isPriced, true);
    // Of this one, the memory is the larger part.
    const small = clusterView([nodeView('cheap', priced('0.4'))]);
    deepEqual(offerFor(small, requestFor(1, '100m')).fits, [{ price: 0.05, count: 1 }]);
  });

  it('uses the median price for a machine without one, and no price if none is set', () => {
    const nodes = [nodeView('a', priced('1')), nodeView('b', priced('3')), nodeView('c')];
    const { runs } = offerFor(clusterView(nodes), {
      ...requestFor(1, '4'),
      running: [waitingPod('one', { nodeName: 'c' }, { cpu: '4' }).pod],
    });
    deepEqual(runs, [{ price: 3, count: 1 }]);
    deepEqual(offerFor(clusterView([nodeView('a')]), requestFor(2, '1')), {
      fits: [{ price: 0, count: 2 }],
      runs: [],
      isPriced: false,
    });
  });
});
