/** The used part of this package. */
declare module "bcryptjs" {
  export function hashSync(password: string, cost: number): string;
  export function compareSync(password: string, hashed: string): boolean;
}
