// Bootstraps the CustomResourceDefinitions of the Gateway API once per zone. Users may replace or delete them.

import type { StoreView } from '../../../../consensus/index.ts';
import type { RecordRule } from '../../../objects/store/proposed-writes.ts';
import type { Controller } from '../../duties/controller.ts';
import { definitionsFounder } from '../../duties/definitions-bootstrap.ts';
import { foundingRule } from '../../duties/bootstrap-controller.ts';
import { GATEWAY_DEFINITIONS } from './definitions.generated.ts';

const DUTY = 'gateway-definitions';
const PREFIX = '/skein/gateway/';

export const gatewayRule: RecordRule = foundingRule({ duty: DUTY, key: PREFIX });

export const gatewayDefinitions = (records: Pick<StoreView, 'get'>): Controller =>
  definitionsFounder({ duty: DUTY, prefix: PREFIX, definitions: GATEWAY_DEFINITIONS }, records);
