// Validates Endpoints.

import type {
  EndpointAddress,
  EndpointPort,
  Endpoints,
  EndpointSubset,
} from 'kubernetes-types/core/v1.d.ts';
import { invalid, required, type FieldError } from '../rules/field-errors.ts';
import {
  invalidBecause,
  oneOf,
  optionalName,
  requiredName,
  nameIfSet,
} from '../rules/field-rules.ts';
import { isOldIpAddress, specialIpProblems, IP_PROBLEM } from '../../values/ip-addresses.ts';
import {
  labelProblems,
  portProblems,
  qualifiedNameProblems,
  subdomainProblems,
} from '../../values/name-rules.ts';

type Errors = readonly FieldError[];

export const validateEndpoints = ({ subsets }: Readonly<Endpoints>): Errors =>
  (subsets ?? []).flatMap((subset, i) => validateSubset(`subsets[${i}]`, subset));

function validateSubset(path: string, subset: EndpointSubset): Errors {
  const { addresses = [], notReadyAddresses = [], ports = [] } = subset;
  const isEmpty = addresses.length === 0 && notReadyAddresses.length === 0;
  return [
    ...(isEmpty ? [required(path, 'must specify `addresses` or `notReadyAddresses`')] : []),
    ...addresses.flatMap((one, i) => validateAddress(`${path}.addresses[${i}]`, one)),
    ...notReadyAddresses.flatMap((one, i) =>
      validateAddress(`${path}.notReadyAddresses[${i}]`, one),
    ),
    ...ports.flatMap((one, i) => validatePort(`${path}.ports[${i}]`, one, ports.length > 1)),
  ];
}

const validateAddress = (path: string, { ip, hostname, nodeName }: EndpointAddress): Errors => [
  ...(isOldIpAddress(ip)
    ? invalidBecause(`${path}.ip`, ip, specialIpProblems(ip))
    : [invalid(`${path}.ip`, ip, IP_PROBLEM)]),
  ...optionalName(`${path}.hostname`, hostname, labelProblems),
  ...nameIfSet(`${path}.nodeName`, nodeName, subdomainProblems),
];

/** Ports are distinguished by name, so a port may be unnamed only if it is the only port. */
const validatePort = (path: string, port: EndpointPort, needsName: boolean): Errors => [
  ...(needsName ? requiredName : optionalName)(`${path}.name`, port.name, labelProblems),
  ...invalidBecause(`${path}.port`, port.port, portProblems(port.port)),
  ...oneOf(`${path}.protocol`, port.protocol, ['SCTP', 'TCP', 'UDP']),
  ...nameIfSet(`${path}.appProtocol`, port.appProtocol, qualifiedNameProblems),
];
