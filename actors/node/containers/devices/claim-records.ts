// This machine's records of prepared ResourceClaims, so that a restarted peer can release their devices.

/** What a driver prepared for one request, or for all requests if it names none. */
export interface PreparedDevice {
  readonly requests: readonly string[];
  readonly cdiNames: readonly string[];
}

export interface ClaimRecord {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** The drivers that were asked to prepare it. */
  readonly drivers: readonly string[];
  /** DRIVER/POOL/DEVICE, without devices that the claim has only for admin access. */
  readonly devices: readonly string[];
  /** The pods here that use it. */
  readonly pods: readonly string[];
  /** Undefined until all drivers have prepared it. */
  readonly prepared?: readonly PreparedDevice[];
}
