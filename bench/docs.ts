/**
 * Writes the chart and the figures of the docs from bench.json, without measuring:
 *
 *     node --import tsx bench/docs.ts
 */
import { renewDocs } from './results.js'

renewDocs()
