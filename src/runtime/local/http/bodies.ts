import type { IncomingMessage } from 'node:http';
import type { Route } from '../../../contracts/api/routes/registry.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';

/** The body of one request, and the memory that the request holds. */
export interface RequestBody {
  /** Reads the body once, and counts it against the share of `owner`. Anonymous senders have no owner. */
  read(owner: string | undefined): Promise<Uint8Array>;
  /** @throws MendgateError `Unavailable` if there is no room. */
  reserve(bytes: number): void;
  release(): void;
}

interface Holding {
  owner: string | undefined;
  bytes: number;
  /** Set while the body is arriving. */
  refuse?: ((error: MendgateError) => void) | undefined;
}

const mib = 1024 * 1024;
/** Three deliveries of the maximum size. Handling a body takes several times its size. */
const maxOwnerBytes = 32 * mib;
const maxTotalBytes = 96 * mib;
/** A request of this size is accepted even if requests that are being handled use up the budget. */
const smallBytes = 64 * 1024;
/** The cost of keeping a piece. A sender can split a body into single bytes. */
const pieceOverhead = 256;

/**
 * Limits the memory of all requests. Each tenant has a share, and all anonymous senders have one together. A request
 * holds only what it has sent. Room is made by refusing the oldest unfinished body of the owner that holds the most, so
 * slow senders lose their own requests and delay nobody.
 */
export function createBodyBudget(): (incoming: IncomingMessage, route: Route) => RequestBody {
  /** Each owner's requests, oldest first. */
  const shares = new Map<string | undefined, { bytes: number; holdings: Set<Holding> }>();
  let total = 0;

  const add = (holding: Holding, bytes: number): void => {
    const share = shares.get(holding.owner) ?? { bytes: 0, holdings: new Set() };
    shares.set(holding.owner, share);
    share.holdings.add(holding);
    share.bytes += bytes;
    holding.bytes += bytes;
    total += bytes;
  };
  const release = (holding: Holding): void => {
    add(holding, -holding.bytes);
    shares.get(holding.owner)?.holdings.delete(holding);
  };
  /** Returns the request to refuse, if a limit is exceeded. Only the owner and those who hold more can lose one. */
  const findExcess = (current: Holding): Holding | undefined => {
    const own = shares.get(current.owner);
    if (own === undefined || (own.bytes <= maxOwnerBytes && total <= maxTotalBytes)) return undefined;
    const larger = own.bytes > maxOwnerBytes ? [own] : [...shares.values()].filter(({ bytes }) => bytes >= own.bytes);
    for (const { holdings } of larger.sort((a, b) => b.bytes - a.bytes))
      for (const holding of holdings) if (holding.refuse !== undefined && holding !== current) return holding;
    return current.bytes > smallBytes ? current : undefined;
  };
  const reserve = (current: Holding, bytes: number): void => {
    add(current, bytes);
    for (let excess = findExcess(current); excess !== undefined; excess = findExcess(current)) {
      release(excess);
      if (excess === current) throw busyError();
      excess.refuse?.(busyError());
    }
  };

  return (incoming, route) => {
    const holding: Holding = { owner: undefined, bytes: 0 };
    let body: Promise<Uint8Array> | undefined;
    return {
      read(owner) {
        const { bytes } = holding;
        release(holding);
        holding.owner = owner;
        reserve(holding, bytes);
        body ??= readStream(incoming, route, holding, (size) => reserve(holding, size));
        return body;
      },
      reserve: (bytes) => reserve(holding, bytes),
      release: () => release(holding),
    };
  };
}

/** Reads from the Node stream. Hono's `bodyLimit` would not limit the body of a GET request. */
function readStream(incoming: IncomingMessage, route: Route, holding: Holding, reserve: (bytes: number) => void) {
  if (Number(incoming.headers['content-length']) > route.maxBodyBytes) return Promise.reject(tooLargeError(route));
  if (incoming.destroyed) return Promise.reject(incompleteError());
  return new Promise<Uint8Array>((resolve, reject) => {
    let pieces: Buffer[] = [];
    let size = 0;
    const finish = (error?: unknown) => {
      incoming.off('data', onData).off('end', finish).off('close', onClose);
      if (error === undefined) resolve(Buffer.concat(pieces));
      else {
        incoming.pause();
        reject(error);
      }
      holding.refuse = undefined;
      pieces = [];
    };
    const onClose = () => finish(incompleteError());
    const onData = (piece: Buffer) => {
      size += piece.length;
      try {
        if (size > route.maxBodyBytes) throw tooLargeError(route);
        reserve(piece.length + pieceOverhead);
        pieces.push(piece);
      } catch (error) {
        finish(error);
      }
    };
    holding.refuse = finish;
    incoming.on('data', onData).on('end', finish).on('close', onClose);
  });
}

const tooLargeError = ({ maxBodyBytes, tooLargeHint = 'Nothing was stored. Send a smaller request.' }: Route) =>
  new MendgateError('TooLarge', `the body is larger than ${maxBodyBytes} bytes`, tooLargeHint);

const incompleteError = () =>
  new MendgateError('InvalidInput', 'the request body is incomplete', 'Send the request again.');

const busyError = () =>
  new MendgateError('Unavailable', 'too many large requests are in progress', 'Nothing was stored. Send it again.', {
    retryAfterSeconds: 5,
  });
