// Follows docs/tutorials/failover.md with a customer who places orders through a real resolver.

import assert from 'node:assert/strict';
import { checkLoss, longestPauseMs, missingOrders, startCustomer } from './order-checks.ts';
import type { Customer, Loss } from './order-checks.ts';
import { startResolver, type Resolver } from './resolver.ts';
import { addressOf, type Site } from './site.ts';
import { followTutorial } from './tutorial-run.ts';
import { checkSpeedTarget } from '../speed-target.ts';

export const OUTAGE_LIMIT_MS = 90_000;
export const LOSS_LIMIT_MS = 15_000;

/** So many orders are placed before the power cut. */
const FIRST_ORDERS = 30;
const UNREPLICATED_CLAIM = 'data-db-0-unreplicated-0';

/** A second PostgreSQL on unreplicated data, as in docs/guides/zones-failover.md. */
export const rescuePod = (claim: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'rescue' },
    spec: {
      containers: [
        {
          name: 'postgres',
          image: 'postgres:15',
          envFrom: [{ secretRef: { name: 'db' } }],
          volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql/data' }],
        },
      ],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: claim } }],
    },
  });

export interface TutorialOutcome {
  /** Keeps placing orders. */
  readonly customer: Customer;
  readonly loss: Loss;
  readonly summary: string;
}

export async function followFailoverTutorial(site: Site): Promise<TutorialOutcome> {
  const paris = site.machine('paris');
  let resolver: Resolver;
  let customer: Customer;
  let loss: Loss;
  let [offMs, outageMs, moveMs, pauseMs] = [0, 0, 0, 0];
  const onLaptop: Site['onLaptop'] = (script) => resolver.onClient(script);
  await followTutorial(
    'failover',
    { ...site, onLaptop },
    {
      'delegate the domain': async () => {
        resolver = await startResolver(site, 'apps.example.org', [0, 1, 2].map(addressOf));
      },
      'start the customer': async () => {
        customer = await startCustomer(site);
        while (customer.orders().length < FIRST_ORDERS) await customer.orderAfter(Date.now());
      },
      'switch paris off': async () => {
        offMs = Date.now();
        await paris.powerOff();
        outageMs = (await customer.orderAfter(Date.now())).confirmedMs - offMs;
        checkSpeedTarget('orders failed', outageMs, OUTAGE_LIMIT_MS);
      },
      'count the lost orders': async () => {
        loss = await checkLoss(site, 'london', customer.orders(), offMs);
        checkSpeedTarget('orders are lost', loss.lostMs, LOSS_LIMIT_MS);
        assert.deepEqual(await resolver.resolve('orders.apps.example.org'), [1, 2].map(addressOf));
      },
      'switch paris on': paris.boot,
      'find the lost orders': async () => {
        await paris.run(`echo '${rescuePod(UNREPLICATED_CLAIM)}' | skein apply -n shop -f -`);
        assert.deepEqual(await missingOrders(site, 'paris', 'rescue', loss.orders), []);
        await paris.run('skein delete -n shop pod/rescue');
        moveMs = Date.now();
      },
      'check the move': async () => {
        await customer.orderAfter(Date.now());
        const orders = customer.orders();
        assert.deepEqual(await missingOrders(site, 'paris', 'db-0', orders), loss.orders);
        pauseMs = longestPauseMs(orders, moveMs);
      },
    },
  );
  const summary = `outage ${outageMs} ms, lost ${loss!.lostMs} ms, reported ${loss!.reportedMs} ms, move ${pauseMs} ms`;
  return { customer: customer!, loss: loss!, summary };
}
