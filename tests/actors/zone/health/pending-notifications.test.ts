// Alert notifications: grouped, sent once, repeated after hours, sent at once when an alert worsens, and sent when it
// resolves.

import assert from 'node:assert/strict';
import { idOf, type Alert } from '../../../../actors/zone/health/alert.ts';
import { notificationOf } from '../../../../actors/zone/health/notification.ts';
import {
  pendingNotifications,
  deliveriesAfter,
  topicsOf,
  type AlertDelivery,
} from '../../../../actors/zone/health/pending-notifications.ts';

const SECOND = 1_000;
const HOUR = 3_600 * SECOND;

const alert = (name: string, given: Partial<Alert> = {}): Alert => ({
  rule: 'crashing',
  severity: 'warning',
  kind: 'Deployment',
  namespace: 'shop',
  name,
  title: `${name} crashes`,
  sinceMs: 0,
  firedAtMs: 0,
  ...given,
});

const lost = alert('p3', {
  rule: 'machine-lost',
  kind: 'Node',
  namespace: '',
  machines: ['p3'],
  sinceMs: 100 * SECOND,
});

/** A receiver, alerts that come and go, and the notifications that it gets at each moment. */
function ear(severity: Alert['severity'] = 'warning') {
  const firing = new Map<string, Alert>();
  const deliveries = new Map<string, AlertDelivery>();
  return {
    fires: (one: Alert) => void firing.set(idOf(one), one),
    ends: (one: Alert) => void firing.delete(idOf(one)),
    at: (nowMs: number, isSilenced: () => boolean = () => false): readonly string[] => {
      const aloneMs = new Map([...firing].map(([id, { firedAtMs }]) => [id, firedAtMs]));
      const standing = { firing, deliveries, isSilenced, aloneMs };
      const { notifications } = pendingNotifications(
        standing,
        [{ name: 'phone', severity }],
        nowMs,
      );
      for (const one of notifications) {
        for (const [id, record] of deliveriesAfter(one, deliveries, new Set(['phone']), nowMs)) {
          if (record === undefined) deliveries.delete(id);
          else deliveries.set(id, record);
        }
      }
      return notifications.map(({ firing: fresh, over }) =>
        [
          ...fresh.map(({ alert: { name }, followers }) =>
            [name, ...followers.map((one) => one.name)].join('<'),
          ),
          ...over.map(({ alert: { name } }) => `-${name}`),
        ].join(' '),
      );
    },
  };
}

describe('the notifications for a receiver', () => {
  it('are grouped by kind, sent once, and repeated after four hours', () => {
    const { fires, ends, at } = ear();
    fires(alert('web'));
    fires(alert('api', { firedAtMs: 20 * SECOND }));
    fires(alert('db', { namespace: 'bank' }));
    assert.deepEqual(at(29 * SECOND), []);
    assert.deepEqual(at(30 * SECOND), ['web api', 'db']);
    assert.deepEqual(at(3 * HOUR), []);
    ends(alert('api'));
    assert.deepEqual(at(3 * HOUR), ['-api']);
    assert.deepEqual(at(4 * HOUR + 30 * SECOND), ['web', 'db']);
    ends(alert('web'));
    ends(alert('db', { namespace: 'bank' }));
    assert.deepEqual(at(5 * HOUR), ['-web', '-db']);
    assert.deepEqual(at(9 * HOUR), []);
  });

  it('omit alerts that are silenced, below the severity, or resolved before they were sent', () => {
    const { fires, ends, at } = ear('critical');
    fires(alert('web'));
    assert.deepEqual(at(HOUR), []);
    fires(alert('web', { severity: 'critical' }));
    assert.deepEqual(
      at(HOUR, () => true),
      [],
    );
    assert.deepEqual(at(HOUR), ['web']);
    fires(alert('api', { severity: 'critical', firedAtMs: HOUR }));
    ends(alert('api'));
    assert.deepEqual(at(2 * HOUR), []);
  });

  it('are sent at once when an alert gets worse', () => {
    const { fires, at } = ear();
    fires(alert('web'));
    assert.deepEqual(at(HOUR), ['web']);
    fires(alert('web', { severity: 'critical' }));
    assert.deepEqual(at(HOUR + SECOND), ['web']);
    assert.deepEqual(at(HOUR + 2 * SECOND), []);
  });

  it('are sent when the same subject has another problem', () => {
    const { fires, ends, at } = ear();
    fires({ ...lost, rule: 'machine-short' });
    assert.deepEqual(at(HOUR), ['p3']);
    fires(lost);
    assert.deepEqual(at(HOUR + SECOND), ['p3']);
    assert.deepEqual(at(HOUR + 2 * SECOND), []);
    ends(lost);
    assert.deepEqual(at(2 * HOUR), ['-p3']);
  });

  it('of a lost machine include its consequences, and nothing else', () => {
    const { fires, ends, at } = ear();
    fires(lost);
    fires(alert('db', { rule: 'no-room', sinceMs: 110 * SECOND, because: [idOf(lost)] }));
    fires(alert('old', { rule: 'no-room', sinceMs: 110 * SECOND }));
    fires(alert('web'));
    assert.deepEqual(at(HOUR), ['p3<db', 'old', 'web']);
    ends(lost);
    assert.deepEqual(at(HOUR + SECOND), ['db', '-p3']);
  });

  describe('after a machine has returned', () => {
    const returned = { ...lost, name: 'p2', machines: ['p2'], recoveredAtMs: 170 * SECOND };
    const critical = { severity: 'critical', sinceMs: 200 * SECOND } as const;
    const margin = alert('margin', { ...critical, rule: 'margin', kind: 'Doctor', namespace: '' });
    const paged = (...alerts: readonly Alert[]): readonly string[] => {
      const { fires, at } = ear('critical');
      [returned, ...alerts].forEach(fires);
      return at(300 * SECOND);
    };

    it('include the consequences of another lost machine', () => {
      for (const sinceMs of [150 * SECOND, 200 * SECOND]) {
        for (const machines of [['p3'], ['p2', 'p3'], []])
          assert.deepEqual(paged(lost, { ...margin, machines, sinceMs }), ['p3<margin']);
        const because = [returned, lost].map(idOf);
        assert.deepEqual(paged(lost, alert('db', { ...critical, because, sinceMs })), ['p3<db']);
      }
    });

    it('include what began after its return, and wait for earlier consequences to end', () => {
      const consequences = [
        { ...margin, machines: ['p2'] },
        alert('db', { ...critical, because: [idOf(returned)] }),
      ];
      for (const one of consequences) {
        assert.deepEqual(paged(one), [one.name]);
        assert.deepEqual(paged(lost, { ...one, sinceMs: 150 * SECOND }), []);
      }
    });

    it('do not ask to start that machine', () => {
      const firing = new Map([[idOf(returned), { ...returned, remedy: 'Start the machine' }]]);
      const known = topicsOf({ firing, isSilenced: () => false });
      const pending = { receiver: 'phone', group: '', firing: [], over: [], known };
      const { alerts } = notificationOf(pending, { cluster: 'home', dashboard: '' }, [], HOUR);
      assert.match(alerts[0]!.text, /^Recovering since 1970-01-01T00:02:50Z[^\n]*$/);
    });
  });

  it('follow a chain of causes to its root, and break cycles', () => {
    const chain = [
      alert('a', { because: ['deployment.shop.b'] }),
      alert('b', { because: ['deployment.shop.c'] }),
      alert('c'),
    ];
    const mapOf = (all: readonly Alert[]) => new Map(all.map((one) => [idOf(one), one]));
    const names = (all: readonly Alert[]) =>
      topicsOf({ firing: mapOf(all), isSilenced: () => false }).map(({ alert: { name } }) => name);
    assert.deepEqual(names(chain), ['c']);
    const circle = [...chain.slice(0, 2), alert('c', { because: ['deployment.shop.a'] })];
    assert.deepEqual(names(circle), ['a']);
  });
});
