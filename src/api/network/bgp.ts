/** In the system namespace. The name is fixed, because members may read only Secrets whose names are known in advance. */
export const bgpPasswordsSecret = 'bgp-passwords';
