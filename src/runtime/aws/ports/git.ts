import { gitHosts } from '../../../adapters/git/hosts.ts';
import { memoizePort } from './factory.ts';

/** The Git hosts, through their REST APIs. */
export const git = memoizePort(() => gitHosts);
