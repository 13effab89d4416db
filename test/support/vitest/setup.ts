import { failOnLeaks } from './leak-detection.ts';

failOnLeaks();
