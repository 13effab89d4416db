import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto';

/** Encodes a DER (X.690) tag-length-value. */
const tlv = (tag: number, ...content: readonly Uint8Array[]): Buffer => {
  const body = Buffer.concat(content);
  const { length } = body;
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), body]);
};
const sequence = (...parts: readonly Uint8Array[]) => tlv(0x30, ...parts);
const oid = (...bytes: number[]) => tlv(0x06, Buffer.from(bytes));
const text = (value: string) => tlv(0x0c, Buffer.from(value));
const time = (at: Date) => tlv(0x18, Buffer.from(`${at.toISOString().replace(/[-:T]/g, '').slice(0, 14)}Z`));
const name = (commonName: string) => sequence(tlv(0x31, sequence(oid(0x55, 0x04, 0x03), text(commonName))));
const sha256WithRsa = sequence(oid(0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x01, 0x0b), tlv(0x05));
const derTrue = tlv(0x01, Buffer.from([0xff]));
const extension = (id: Uint8Array, value: Uint8Array) => sequence(id, tlv(0x04, value));

export interface TestCertificate {
  readonly pem: string;
  readonly commonName: string;
  readonly key: KeyObject;
}
export interface CertificateOptions {
  readonly commonName: string;
  /** Subject alternative names. */
  readonly names?: readonly string[];
  readonly from?: string;
  readonly to?: string;
  readonly authority?: boolean;
  readonly bits?: number;
  readonly issuer?: TestCertificate;
  readonly keys?: { publicKey: KeyObject; privateKey: KeyObject };
}

const keyCache = new Map<string, ReturnType<typeof generate>>();
const generate = (bits: number) => generateKeyPairSync('rsa', { modulusLength: bits });
let requestCount = 0;
/** Cycles through five cached key pairs, because generating one takes about 100 ms. */
export function rsaKeys(bits = 2048): ReturnType<typeof generate> {
  requestCount += 1;
  const cacheKey = `${bits} ${requestCount % 5}`;
  const keys = keyCache.get(cacheKey) ?? generate(bits);
  keyCache.set(cacheKey, keys);
  return keys;
}
let serial = 0;

/** Creates an RFC 5280 certificate, self-signed unless `issuer` is set. */
export function createCertificate(options: CertificateOptions): TestCertificate {
  const { publicKey, privateKey } = options.keys ?? rsaKeys(options.bits);
  const signer = options.issuer ?? { commonName: options.commonName, key: privateKey };
  serial += 1;
  const alternative = (options.names ?? []).map((altName) => tlv(0x82, Buffer.from(altName)));
  const extensions = [
    extension(oid(0x55, 0x1d, 0x13), sequence(...(options.authority ? [derTrue] : []))),
    ...(alternative.length > 0 ? [extension(oid(0x55, 0x1d, 0x11), sequence(...alternative))] : []),
  ];
  const body = sequence(
    tlv(0xa0, tlv(0x02, Buffer.from([2]))),
    tlv(0x02, Buffer.from([1, serial >> 8, serial & 0xff])),
    sha256WithRsa,
    name(signer.commonName),
    sequence(
      time(new Date(options.from ?? '2020-01-01T00:00:00Z')),
      time(new Date(options.to ?? '2040-01-01T00:00:00Z')),
    ),
    name(options.commonName),
    publicKey.export({ type: 'spki', format: 'der' }),
    tlv(0xa3, sequence(...extensions)),
  );
  const signature = tlv(0x03, Buffer.from([0]), sign('sha256', body, signer.key));
  const base64 = sequence(body, sha256WithRsa, signature).toString('base64');
  const lines = base64.match(/.{1,64}/g) ?? [];
  const pem = ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n');
  return { pem, commonName: options.commonName, key: privateKey };
}
