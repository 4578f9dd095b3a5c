export const cleanEnv: Record<string, string>
export function sh(command: string, cwd?: string, env?: Record<string, string>): string
export function pack(folder: string): string
export function install(what: string, project: string, options?: string): string
