import type { AlertSource } from '../../../contracts/alerts/alert.ts';
import { alertmanager } from './alertmanager.ts';
import { cloudwatch } from './cloudwatch/parser.ts';
import type { SourceParser } from './types.ts';

/** The parser for each alert source. To add a source, register it here and in `AlertSource`. */
export const sourceParsers: Readonly<Record<AlertSource, SourceParser>> = { alertmanager, cloudwatch };
