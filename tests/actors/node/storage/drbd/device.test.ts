import assert from 'node:assert/strict';
import { moduleVersion, parseDevices } from '../../../../../actors/node/storage/drbd/device.ts';

const SAID = `version: 8.4.11 (api:1/proto:86-101)
srcversion: 059B1B470318F053F5077D5

 1: cs:Unconfigured

500: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s-----
    ns:507 nr:0 dw:209957 dr:354 al:10 bm:0 lo:0 pe:3 ua:0 ap:3 ep:1 wo:f oos:0
501: cs:StandAlone ro:Secondary/Unknown ds:Consistent/DUnknown   r----s
    ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:204756
`;

describe('the state of a DRBD device', () => {
  it('is read with or without a connection; an unconfigured device counts as absent', () => {
    const lonely = { otherRole: 'Unknown', otherDisk: 'DUnknown' };
    const [writer, other] = [...parseDevices(SAID)];
    const waits = { connection: 'WFConnection', role: 'Primary', disk: 'UpToDate', isFrozen: true };
    assert.deepEqual(writer, [500, { ...waits, ...lonely }]);
    const starts = { connection: 'StandAlone', role: 'Secondary', disk: 'Consistent' };
    assert.deepEqual(other, [501, { ...starts, ...lonely, isFrozen: false }]);
    assert.equal(moduleVersion(SAID), '8.4.11');
  });
});
