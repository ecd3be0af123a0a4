import type { Messages } from ".";

/** What happened and what to do, by error code (docs/ERRORS.md). `unreachable` and `still-pending` arise in the page. */
export const errors = {
  "error.unreachable": [
    "The node does not respond. If you were saving a change, check whether it was recorded before you try again.",
    "El nodo no responde. Si estaba guardando un cambio, compruebe si se registró antes de reintentar.",
    "O nó não responde. Se você estava salvando uma alteração, verifique se ela foi registrada antes de tentar de novo.",
    "Le nœud ne répond pas. Si vous enregistriez une modification, vérifiez si elle a abouti avant de réessayer.",
  ],
  "error.still-pending": [
    "The change was sent but is not confirmed yet. Check the ledger before you send it again.",
    "El cambio se envió, pero aún no está confirmado. Consulte el registro antes de enviarlo de nuevo.",
    "A alteração foi enviada, mas ainda não foi confirmada. Consulte o registro antes de enviá-la de novo.",
    "La modification a été envoyée mais n’est pas encore confirmée. Consultez le registre avant de la renvoyer.",
  ],
  "error.wrong-password": [
    "The account name or the password is wrong. An administrator of this node can reset a password.",
    "El nombre de cuenta o la contraseña son incorrectos. Un administrador de este nodo puede restablecer la contraseña.",
    "O nome da conta ou a senha estão incorretos. Um administrador deste nó pode redefinir a senha.",
    "Le nom de compte ou le mot de passe est incorrect. Un administrateur de ce nœud peut réinitialiser le mot de passe.",
  ],
  "error.role-required": [
    "Your account does not have the role for this page or action. Ask an administrator of this node.",
    "Su cuenta no tiene el rol necesario para esta página o acción. Consulte a un administrador de este nodo.",
    "Sua conta não tem o papel necessário para esta página ou ação. Consulte um administrador deste nó.",
    "Votre compte n’a pas le rôle requis pour cette page ou cette action. Adressez-vous à un administrateur de ce nœud.",
  ],
} satisfies Messages;
