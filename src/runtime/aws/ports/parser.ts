import type { Parser } from '../../../core/platform/ports/parser.ts';
import { openParser } from '../../parser/open.ts';
import { memoizePort } from './factory.ts';

/** Parses in a child process, so that input over the limits gets an error instead of ending the invocation. */
export const parser = memoizePort((): Parser => openParser());
