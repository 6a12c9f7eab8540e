// Lists all duties of this folder, for the peer to run, and the write rules for their records.

import type { Store } from '../../../consensus/index.ts';
import type { Objects } from '../../objects/objects.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import { controllerDuty } from '../duties/controller-actor.ts';
import type { DutyDefinition } from '../duties/duty.ts';
import { ALERT_DUTY, alertController, firingRule } from './alert-controller.ts';
import { NOTIFIER_DUTY, deliveryRule, type NotifierWork } from './delivery.ts';
import { EXAMINATION_DUTY, examinationDuty, type Examine } from './doctor-alerts-actor.ts';
import { silenceRule } from './silences.ts';
import { ZONE_ALERTS_DUTY } from './zone-alerts-actor.ts';
import { notifierDuty } from './notifier-actor.ts';

export interface AlertWork extends NotifierWork {
  readonly examine: Examine;
}

export const alertDuties = (
  store: Store,
  objects: Objects,
  work: AlertWork,
): readonly DutyDefinition[] => [
  controllerDuty(alertController(store.view, work.diagnoser), objects),
  examinationDuty(store, objects, work.examine),
  notifierDuty(store, objects, work),
];

export const alertRules: readonly RecordRule[] = [
  firingRule([ALERT_DUTY, EXAMINATION_DUTY, ZONE_ALERTS_DUTY]),
  silenceRule(NOTIFIER_DUTY),
  deliveryRule,
];
