import type { Message, Messages } from ".";

// Several codes mean the same to a user.
const BUSY: Message = [
  "The node is busy. Try again in a moment.",
  "El nodo está ocupado. Reintente en un momento.",
  "O nó está ocupado. Tente de novo em instantes.",
  "Le nœud est occupé. Réessayez dans un instant.",
];
const NOT_CURRENT: Message = [
  "This node cannot provide current data at present. Try again shortly; if this lasts, tell the node’s operator.",
  "Este nodo no puede ofrecer datos actuales en este momento. Reintente en breve; si persiste, avise al operador del nodo.",
  "Este nó não pode fornecer dados atuais no momento. Tente de novo em breve; se persistir, avise o operador do nó.",
  "Ce nœud ne peut pas fournir de données à jour pour le moment. Réessayez bientôt ; si cela dure, prévenez l’exploitant du nœud.",
];
const NOT_SIGNED_YET: Message = [
  "The members have not signed this part of the ledger yet. Try again in a moment.",
  "Los miembros aún no han firmado esta parte del libro mayor. Reintente en un momento.",
  "Os membros ainda não assinaram esta parte do livro-razão. Tente de novo em instantes.",
  "Les membres n’ont pas encore signé cette partie du registre. Réessayez dans un instant.",
];
const OUTCOME_UNKNOWN: Message = [
  "The change may or may not have been recorded. Check the ledger before you send it again.",
  "No se sabe si el cambio quedó registrado. Consulte el libro mayor antes de enviarlo de nuevo.",
  "Não se sabe se a alteração foi registrada. Consulte o livro-razão antes de enviá-la de novo.",
  "On ne sait pas si la modification a été enregistrée. Consultez le registre avant de la renvoyer.",
];
const ALREADY_RECORDED: Message = [
  "This version is already recorded. No action is needed.",
  "Esta versión ya está registrada. No hace falta hacer nada.",
  "Esta versão já está registrada. Não é preciso fazer nada.",
  "Cette version est déjà enregistrée. Aucune action n’est nécessaire.",
];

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
    "El cambio se envió, pero aún no está confirmado. Consulte el libro mayor antes de enviarlo de nuevo.",
    "A alteração foi enviada, mas ainda não foi confirmada. Consulte o livro-razão antes de enviá-la de novo.",
    "La modification a été envoyée mais n’est pas encore confirmée. Consultez le registre avant de la renvoyer.",
  ],
  "error.cross-origin": [
    "The node refused a request that seemed to come from another site. Ask the node’s operator to check the reverse proxy.",
    "El nodo rechazó una solicitud que parecía venir de otro sitio. Pida al operador del nodo que revise el proxy inverso.",
    "O nó recusou uma solicitação que parecia vir de outro site. Peça ao operador do nó que verifique o proxy reverso.",
    "Le nœud a refusé une requête qui semblait venir d’un autre site. Demandez à l’exploitant du nœud de vérifier le proxy inverse.",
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
  "error.unauthorized": [
    "Your session has ended. Log in again.",
    "Su sesión ha terminado. Inicie sesión de nuevo.",
    "Sua sessão terminou. Entre de novo.",
    "Votre session a pris fin. Reconnectez-vous.",
  ],
  "error.too-many-attempts": [
    "There were too many failed attempts. Wait before you try again: each further failure doubles the waiting time.",
    "Hubo demasiados intentos fallidos. Espere antes de reintentar: cada nuevo fallo duplica la espera.",
    "Houve tentativas malsucedidas demais. Aguarde antes de tentar de novo: cada nova falha dobra a espera.",
    "Trop de tentatives ont échoué. Patientez avant de réessayer : chaque nouvel échec double l’attente.",
  ],
  "error.weak-password": [
    "This password is too easy to guess. Choose a longer one, such as four random words.",
    "Esta contraseña es demasiado fácil de adivinar. Elija una más larga, por ejemplo cuatro palabras al azar.",
    "Esta senha é fácil demais de adivinhar. Escolha uma mais longa, como quatro palavras aleatórias.",
    "Ce mot de passe est trop facile à deviner. Choisissez-en un plus long, par exemple quatre mots au hasard.",
  ],
  "error.user-exists": [
    "An account with this name already exists. Choose another name.",
    "Ya existe una cuenta con este nombre. Elija otro nombre.",
    "Já existe uma conta com este nome. Escolha outro nome.",
    "Un compte porte déjà ce nom. Choisissez un autre nom.",
  ],
  "error.unknown-user": [
    "This node has no such account. Reload the page to see the current accounts.",
    "Este nodo no tiene esa cuenta. Recargue la página para ver las cuentas actuales.",
    "Este nó não tem essa conta. Recarregue a página para ver as contas atuais.",
    "Ce compte n’existe pas sur ce nœud. Rechargez la page pour voir les comptes actuels.",
  ],
  "error.last-admin-account": [
    "This is the last administrator of this node. Give another account the administrator role first.",
    "Es el último administrador de este nodo. Asigne primero el rol de administrador a otra cuenta.",
    "Este é o último administrador deste nó. Atribua primeiro o papel de administrador a outra conta.",
    "C’est le dernier administrateur de ce nœud. Attribuez d’abord le rôle d’administrateur à un autre compte.",
  ],
  "error.unknown-token": [
    "This token no longer exists. Reload the page to see the current tokens.",
    "Este token ya no existe. Recargue la página para ver los tokens actuales.",
    "Este token não existe mais. Recarregue a página para ver os tokens atuais.",
    "Ce jeton n’existe plus. Rechargez la page pour voir les jetons actuels.",
  ],
  "error.unknown-webhook": [
    "This webhook no longer exists. Reload the page to see the current webhooks.",
    "Este webhook ya no existe. Recargue la página para ver los webhooks actuales.",
    "Este webhook não existe mais. Recarregue a página para ver os webhooks atuais.",
    "Ce webhook n’existe plus. Rechargez la page pour voir les webhooks actuels.",
  ],
  "error.too-many-webhooks": [
    "This node has the maximum number of webhooks. Remove an unused one first.",
    "Este nodo tiene el número máximo de webhooks. Elimine primero uno que no se use.",
    "Este nó tem o número máximo de webhooks. Remova primeiro um que não seja usado.",
    "Ce nœud a atteint le nombre maximal de webhooks. Supprimez-en d’abord un qui ne sert plus.",
  ],
  "error.same-person": [
    "This step needs a second person. Ask a colleague who did not prepare the change.",
    "Este paso requiere una segunda persona. Pídaselo a un colega que no haya preparado el cambio.",
    "Esta etapa exige uma segunda pessoa. Peça a um colega que não tenha preparado a alteração.",
    "Cette étape exige une seconde personne. Adressez-vous à un collègue qui n’a pas préparé la modification.",
  ],

  // Requests
  "error.invalid-field": [
    "A field is not valid. Correct the field that is named below, and try again.",
    "Un campo no es válido. Corrija el campo indicado abajo y reintente.",
    "Um campo não é válido. Corrija o campo indicado abaixo e tente de novo.",
    "Un champ n’est pas valide. Corrigez le champ indiqué ci-dessous, puis réessayez.",
  ],
  "error.bad-arguments": [
    "The ledger refused a value. Correct the value that is named below, and try again.",
    "El libro mayor rechazó un valor. Corrija el valor indicado abajo y reintente.",
    "O livro-razão recusou um valor. Corrija o valor indicado abaixo e tente de novo.",
    "Le registre a refusé une valeur. Corrigez la valeur indiquée ci-dessous, puis réessayez.",
  ],
  "error.invalid-parameter": [
    "A filter, an option or a part of the address is not valid. Correct the value that is named below.",
    "Un filtro, una opción o una parte de la dirección no es válida. Corrija el valor indicado abajo.",
    "Um filtro, uma opção ou uma parte do endereço não é válida. Corrija o valor indicado abaixo.",
    "Un filtre, une option ou une partie de l’adresse n’est pas valide. Corrigez la valeur indiquée ci-dessous.",
  ],
  "error.malformed-body": [
    "The node could not read the request. Check your input; if it is correct, reload the page.",
    "El nodo no pudo leer la solicitud. Revise los datos; si son correctos, recargue la página.",
    "O nó não conseguiu ler a solicitação. Verifique os dados; se estiverem corretos, recarregue a página.",
    "Le nœud n’a pas pu lire la requête. Vérifiez votre saisie ; si elle est correcte, rechargez la page.",
  ],
  "error.bad-file": [
    "The node cannot read this file. The detail below names the cause and the remedy.",
    "El nodo no puede leer este archivo. El detalle siguiente indica la causa y la solución.",
    "O nó não consegue ler este arquivo. O detalhe abaixo indica a causa e a solução.",
    "Le nœud ne peut pas lire ce fichier. Le détail ci-dessous en indique la cause et le remède.",
  ],
  "error.body-too-large": [
    "The data is too large for one request. Send it in smaller parts.",
    "Los datos son demasiado grandes para una sola solicitud. Envíelos en partes más pequeñas.",
    "Os dados são grandes demais para uma única solicitação. Envie-os em partes menores.",
    "Les données sont trop volumineuses pour une seule requête. Envoyez-les en plusieurs fois.",
  ],
  "error.too-many-items": [
    "There are too many items for one request. Send at most 1,000 at a time.",
    "Hay demasiados elementos para una sola solicitud. Envíe como máximo 1000 cada vez.",
    "Há itens demais para uma única solicitação. Envie no máximo 1.000 de cada vez.",
    "Il y a trop d’éléments pour une seule requête. Envoyez-en 1 000 au plus à la fois.",
  ],
  "error.statement-too-large": [
    "The change is too large for the ledger. Shorten it, or split it into several changes.",
    "El cambio es demasiado grande para el libro mayor. Acórtelo o divídalo en varios cambios.",
    "A alteração é grande demais para o livro-razão. Reduza-a ou divida-a em várias alterações.",
    "La modification est trop volumineuse pour le registre. Réduisez-la ou divisez-la.",
  ],
  "error.unknown-path": [
    "This node does not offer this function. Reload the page; if the error persists, tell the node’s operator.",
    "Este nodo no ofrece esta función. Recargue la página; si el error persiste, avise al operador del nodo.",
    "Este nó não oferece esta função. Recarregue a página; se o erro persistir, avise o operador do nó.",
    "Ce nœud n’offre pas cette fonction. Rechargez la page ; si l’erreur persiste, prévenez l’exploitant du nœud.",
  ],
  "error.unknown-contract": [
    "This channel does not have the contract for this function. The members must install the contract first.",
    "Este canal no tiene el contrato para esta función. Los miembros deben instalarlo primero.",
    "Este canal não tem o contrato para esta função. Os membros precisam instalá-lo primeiro.",
    "Ce canal n’a pas le contrat nécessaire à cette fonction. Les membres doivent d’abord l’installer.",
  ],
  "error.unknown-channel": [
    "This node has no channel of this name. Check the address.",
    "Este nodo no tiene un canal con este nombre. Revise la dirección.",
    "Este nó não tem um canal com este nome. Verifique o endereço.",
    "Ce nœud n’a pas de canal de ce nom. Vérifiez l’adresse.",
  ],

  // Availability of the node and the network
  "error.internal": [
    "The node had an internal error. Try again; if the error persists, tell the node’s operator.",
    "El nodo tuvo un error interno. Reintente; si el error persiste, avise al operador del nodo.",
    "O nó teve um erro interno. Tente de novo; se o erro persistir, avise o operador do nó.",
    "Le nœud a rencontré une erreur interne. Réessayez ; si l’erreur persiste, prévenez l’exploitant du nœud.",
  ],
  "error.overloaded": BUSY,
  "error.queue-full": BUSY,
  "error.budget-exceeded": [
    "Your administration is sending too many changes at the same time. Try again in a moment.",
    "Su administración está enviando demasiados cambios a la vez. Reintente en un momento.",
    "Sua administração está enviando alterações demais ao mesmo tempo. Tente de novo em instantes.",
    "Votre administration envoie trop de modifications à la fois. Réessayez dans un instant.",
  ],
  "error.no-leader": [
    "The network cannot accept changes at present. Try again shortly; if this lasts, tell the node’s operator.",
    "La red no puede aceptar cambios en este momento. Reintente en breve; si persiste, avise al operador del nodo.",
    "A rede não pode aceitar alterações no momento. Tente de novo em breve; se persistir, avise o operador do nó.",
    "Le réseau ne peut pas accepter de modifications pour le moment. Réessayez bientôt ; si cela dure, prévenez l’exploitant du nœud.",
  ],
  "error.not-caught-up": NOT_CURRENT,
  "error.node-behind": NOT_CURRENT,
  "error.state-unavailable": NOT_CURRENT,
  "error.not-attested": NOT_SIGNED_YET,
  "error.no-checkpoint": NOT_SIGNED_YET,
  "error.outcome-unknown": OUTCOME_UNKNOWN,
  "error.expired-by-clock": OUTCOME_UNKNOWN,
  "error.request-timeout": [
    "The node took too long. If you were saving a change, check whether it was recorded before you try again.",
    "El nodo tardó demasiado. Si estaba guardando un cambio, compruebe si se registró antes de reintentar.",
    "O nó demorou demais. Se você estava salvando uma alteração, verifique se ela foi registrada antes de tentar de novo.",
    "Le nœud a mis trop de temps. Si vous enregistriez une modification, vérifiez si elle a abouti avant de réessayer.",
  ],
  "error.expired": [
    "The change did not reach the ledger in time, and was not recorded. Send it again.",
    "El cambio no llegó a tiempo al libro mayor y no se registró. Envíelo de nuevo.",
    "A alteração não chegou a tempo ao livro-razão e não foi registrada. Envie-a de novo.",
    "La modification n’est pas parvenue à temps au registre et n’a pas été enregistrée. Renvoyez-la.",
  ],
  "error.endorsement-failed": [
    "Another administration must also sign this change, but refused or did not respond. Nothing was recorded. Try again later, or contact that administration.",
    "Otra administración también debe firmar este cambio, pero lo rechazó o no respondió. No se registró nada. Reintente más tarde o contacte con esa administración.",
    "Outra administração também precisa assinar esta alteração, mas recusou ou não respondeu. Nada foi registrado. Tente mais tarde ou contate essa administração.",
    "Une autre administration doit aussi signer cette modification, mais a refusé ou n’a pas répondu. Rien n’a été enregistré. Réessayez plus tard ou contactez cette administration.",
  ],
  "error.node-stopping": [
    "The node is shutting down. Try again after it has restarted.",
    "El nodo se está deteniendo. Reintente cuando se haya reiniciado.",
    "O nó está sendo desligado. Tente de novo depois que ele reiniciar.",
    "Le nœud est en train de s’arrêter. Réessayez après son redémarrage.",
  ],
  "error.node-halted": [
    "This node has stopped processing the ledger for safety. Tell the node’s operator.",
    "Este nodo dejó de procesar el libro mayor por seguridad. Avise al operador del nodo.",
    "Este nó parou de processar o livro-razão por segurança. Avise o operador do nó.",
    "Ce nœud a cessé de traiter le registre par sécurité. Prévenez l’exploitant du nœud.",
  ],
  "error.history-disputed": [
    "The members disagree about the ledger’s history, so changes are stopped. Tell the node’s operator.",
    "Los miembros discrepan sobre el historial del libro mayor, por lo que no se aceptan cambios. Avise al operador del nodo.",
    "Os membros divergem sobre o histórico do livro-razão, por isso as alterações estão bloqueadas. Avise o operador do nó.",
    "Les membres sont en désaccord sur l’historique du registre ; les modifications sont bloquées. Prévenez l’exploitant du nœud.",
  ],
  "error.channel-closed": [
    "This channel is closed at this node. Tell the node’s operator.",
    "Este canal está cerrado en este nodo. Avise al operador del nodo.",
    "Este canal está fechado neste nó. Avise o operador do nó.",
    "Ce canal est fermé sur ce nœud. Prévenez l’exploitant du nœud.",
  ],
  "error.disk-full": [
    "The node’s disk is full: you can read, but not save. Tell the node’s operator.",
    "El disco del nodo está lleno: puede consultar, pero no guardar. Avise al operador del nodo.",
    "O disco do nó está cheio: você pode consultar, mas não salvar. Avise o operador do nó.",
    "Le disque du nœud est plein : vous pouvez consulter, mais pas enregistrer. Prévenez l’exploitant du nœud.",
  ],
  "error.audit-unavailable": [
    "The node cannot write its audit trail, so it refused the request. Try again; if the error persists, tell the node’s operator.",
    "El nodo no puede escribir su pista de auditoría, por lo que rechazó la solicitud. Reintente; si el error persiste, avise al operador del nodo.",
    "O nó não consegue gravar sua trilha de auditoria, por isso recusou a solicitação. Tente de novo; se o erro persistir, avise o operador do nó.",
    "Le nœud ne peut pas écrire sa piste d’audit et a donc refusé la requête. Réessayez ; si l’erreur persiste, prévenez l’exploitant du nœud.",
  ],
  "error.vault-damaged": [
    "The node’s store of private records is damaged. Tell the node’s operator immediately.",
    "El almacén de registros privados del nodo está dañado. Avise de inmediato al operador del nodo.",
    "O armazenamento de registros privados do nó está danificado. Avise imediatamente o operador do nó.",
    "Le stockage des enregistrements privés du nœud est endommagé. Prévenez immédiatement l’exploitant du nœud.",
  ],

  // The ledger
  "error.history-not-held": [
    "This node joined later and does not have this part of the ledger. Ask another administration for it.",
    "Este nodo se incorporó más tarde y no tiene esta parte del libro mayor. Pídala a otra administración.",
    "Este nó entrou mais tarde e não tem esta parte do livro-razão. Peça-a a outra administração.",
    "Ce nœud a rejoint le réseau plus tard et n’a pas cette partie du registre. Demandez-la à une autre administration.",
  ],
  "error.unknown-block": [
    "This node has no block with this number. Check the number in the list of blocks.",
    "Este nodo no tiene un bloque con este número. Revise el número en la lista de bloques.",
    "Este nó não tem um bloco com este número. Confira o número na lista de blocos.",
    "Ce nœud n’a pas de bloc portant ce numéro. Vérifiez le numéro dans la liste des blocs.",
  ],
  "error.not-committed": [
    "This transaction is not recorded on the ledger, so it has no proof. Check its status.",
    "Esta transacción no consta en el libro mayor, por lo que no tiene prueba. Consulte su estado.",
    "Esta transação não consta no livro-razão, por isso não tem prova. Consulte sua situação.",
    "Cette transaction n’est pas inscrite au registre et n’a donc pas de preuve. Vérifiez son statut.",
  ],
  "error.proof-too-large": [
    "This proof would be too large. Choose fewer fields, or a single authorization.",
    "Esta prueba sería demasiado grande. Elija menos campos o una sola autorización.",
    "Esta prova ficaria grande demais. Escolha menos campos ou uma única autorização.",
    "Cette preuve serait trop volumineuse. Choisissez moins de champs, ou une seule autorisation.",
  ],

  // Authorizations and mutual recognition
  "error.unknown-authorization": [
    "This authorization was not found. Check the number and the issuing administration; only the issuer can change an authorization.",
    "No se encontró esta autorización. Revise el número y la administración emisora; solo la emisora puede modificar una autorización.",
    "Esta autorização não foi encontrada. Confira o número e a administração emissora; só a emissora pode alterar uma autorização.",
    "Cette autorisation est introuvable. Vérifiez le numéro et l’administration de délivrance ; elle seule peut modifier une autorisation.",
  ],
  "error.number-taken": [
    "Your administration has already used this number. Enter another number, or amend the existing authorization.",
    "Su administración ya usó este número. Indique otro número o modifique la autorización existente.",
    "Sua administração já usou este número. Informe outro número ou altere a autorização existente.",
    "Votre administration a déjà utilisé ce numéro. Saisissez un autre numéro ou modifiez l’autorisation existante.",
  ],
  "error.too-many-authorizations": [
    "This operator has the maximum number of authorizations. Amend an existing authorization instead.",
    "Este operador tiene el número máximo de autorizaciones. Modifique una autorización existente.",
    "Este operador tem o número máximo de autorizações. Altere uma autorização existente.",
    "Cet opérateur a atteint le nombre maximal d’autorisations. Modifiez plutôt une autorisation existante.",
  ],
  "error.authorization-expired": [
    "This authorization has expired, and can only be annulled. Certify the operator again under a new number.",
    "Esta autorización venció y solo puede anularse. Certifique de nuevo al operador con otro número.",
    "Esta autorização expirou e só pode ser anulada. Certifique o operador de novo com outro número.",
    "Cette autorisation a expiré et ne peut plus qu’être annulée. Certifiez de nouveau l’opérateur sous un autre numéro.",
  ],
  "error.terminal-status": [
    "A revoked, withdrawn or annulled authorization cannot be reinstated, and a future end can only be moved earlier. Certify the operator under a new number.",
    "Una autorización revocada, retirada o anulada no puede restablecerse, y un fin futuro solo puede adelantarse. Certifique al operador con otro número.",
    "Uma autorização revogada, retirada ou anulada não pode ser restabelecida, e um término futuro só pode ser antecipado. Certifique o operador com outro número.",
    "Une autorisation révoquée, retirée ou annulée ne peut pas être rétablie, et une fin future ne peut qu’être avancée. Certifiez l’opérateur sous un autre numéro.",
  ],
  "error.history-full": [
    "This authorization has reached the maximum number of changes. Certify the operator under a new number.",
    "Esta autorización alcanzó el número máximo de cambios. Certifique al operador con otro número.",
    "Esta autorização atingiu o número máximo de alterações. Certifique o operador com outro número.",
    "Cette autorisation a atteint le nombre maximal de modifications. Certifiez l’opérateur sous un autre numéro.",
  ],
  "error.nothing-to-amend": [
    "The authorization already has these terms. Change a field, or cancel.",
    "La autorización ya tiene estas condiciones. Cambie un campo o cancele.",
    "A autorização já tem estas condições. Altere um campo ou cancele.",
    "L’autorisation a déjà ces conditions. Modifiez un champ, ou annulez.",
  ],
  "error.already-suspended": [
    "A suspension is already in force. To suspend on other terms, end that suspension first.",
    "Ya hay una suspensión vigente. Para suspender con otras condiciones, levante primero esa suspensión.",
    "Já há uma suspensão em vigor. Para suspender em outras condições, encerre primeiro essa suspensão.",
    "Une suspension est déjà en vigueur. Pour suspendre à d’autres conditions, levez d’abord cette suspension.",
  ],
  "error.not-suspended": [
    "There is no suspension to end. Reload the page to see the current status.",
    "No hay ninguna suspensión que levantar. Recargue la página para ver el estado actual.",
    "Não há suspensão a encerrar. Recarregue a página para ver a situação atual.",
    "Il n’y a aucune suspension à lever. Rechargez la page pour voir le statut actuel.",
  ],
  "error.effective-before-grant": [
    "The change would take effect before the authorization starts. Choose a later date, or annul the authorization to cancel it from its start.",
    "El cambio tendría efecto antes del inicio de la autorización. Elija una fecha posterior o anule la autorización para dejarla sin efecto desde el inicio.",
    "A alteração teria efeito antes do início da autorização. Escolha uma data posterior ou anule a autorização para cancelá-la desde o início.",
    "La modification prendrait effet avant le début de l’autorisation. Choisissez une date ultérieure, ou annulez l’autorisation pour la supprimer dès son origine.",
  ],
  "error.effective-time-out-of-range": [
    "The effective date is too far from today. Choose a date within a year of today.",
    "La fecha de efecto está demasiado lejos de hoy. Elija una fecha a menos de un año de hoy.",
    "A data de efeito está distante demais de hoje. Escolha uma data a menos de um ano de hoje.",
    "La date d’effet est trop éloignée d’aujourd’hui. Choisissez une date à moins d’un an d’aujourd’hui.",
  ],
  "error.pending-exists": [
    "A revocation or annulment of this authorization already awaits approval. Approve or decline that proposal first.",
    "Ya hay una revocación o anulación de esta autorización pendiente de aprobación. Apruebe o rechace primero esa propuesta.",
    "Uma revogação ou anulação desta autorização já aguarda aprovação. Aprove ou recuse primeiro essa proposta.",
    "Une révocation ou une annulation de cette autorisation attend déjà une approbation. Approuvez ou refusez d’abord cette proposition.",
  ],
  "error.pending-expired": [
    "The proposal was not approved in time. Propose the change again.",
    "La propuesta no se aprobó a tiempo. Proponga el cambio de nuevo.",
    "A proposta não foi aprovada a tempo. Proponha a alteração de novo.",
    "La proposition n’a pas été approuvée à temps. Proposez de nouveau la modification.",
  ],
  "error.unknown-proposal": [
    "This proposal has already been decided or replaced. Reload the page to see the pending proposals.",
    "Esta propuesta ya se resolvió o se sustituyó. Recargue la página para ver las propuestas pendientes.",
    "Esta proposta já foi decidida ou substituída. Recarregue a página para ver as propostas pendentes.",
    "Cette proposition a déjà été tranchée ou remplacée. Rechargez la page pour voir les propositions en attente.",
  ],
  "error.mra-exists": [
    "An arrangement with this name already exists, and its terms cannot change. Choose another name.",
    "Ya existe un acuerdo de reconocimiento con este nombre y sus condiciones no pueden cambiar. Elija otro nombre.",
    "Já existe um acordo de reconhecimento com este nome, e suas condições não podem mudar. Escolha outro nome.",
    "Un arrangement porte déjà ce nom, et ses conditions ne peuvent pas changer. Choisissez un autre nom.",
  ],
  "error.unknown-mra": [
    "This arrangement was not found. Choose one from the list of arrangements.",
    "No se encontró este acuerdo de reconocimiento. Elija uno de la lista.",
    "Este acordo de reconhecimento não foi encontrado. Escolha um na lista.",
    "Cet arrangement est introuvable. Choisissez-en un dans la liste.",
  ],
  "error.not-a-party": [
    "Only a party can do this, and your administration is not one of the parties.",
    "Solo una de las partes puede hacerlo, y su administración no es parte.",
    "Só uma das partes pode fazer isso, e sua administração não é parte.",
    "Seule une partie peut le faire, et votre administration n’est pas partie.",
  ],
  "error.already-accepted": [
    "Your administration has already accepted. No action is needed.",
    "Su administración ya aceptó. No hace falta hacer nada.",
    "Sua administração já aceitou. Não é preciso fazer nada.",
    "Votre administration a déjà accepté. Aucune action n’est nécessaire.",
  ],
  "error.not-accepted": [
    "Your administration has not accepted this arrangement, so it cannot leave it.",
    "Su administración no aceptó este acuerdo, por lo que no puede retirarse de él.",
    "Sua administração não aceitou este acordo, por isso não pode sair dele.",
    "Votre administration n’a pas accepté cet arrangement et ne peut donc pas s’en retirer.",
  ],
  "error.already-left": [
    "Your administration has already left. To take part again, conclude a new arrangement.",
    "Su administración ya se retiró. Para volver a participar, celebre un nuevo acuerdo.",
    "Sua administração já saiu. Para voltar a participar, celebre um novo acordo.",
    "Votre administration s’est déjà retirée. Pour participer de nouveau, concluez un nouvel arrangement.",
  ],

  // Records
  "error.unknown-record": [
    "This node does not have this record. Check the address, or search by the record’s reference.",
    "Este nodo no tiene este registro. Revise la dirección o busque por su referencia.",
    "Este nó não tem este registro. Verifique o endereço ou pesquise pela referência.",
    "Ce nœud n’a pas cet enregistrement. Vérifiez l’adresse ou recherchez sa référence.",
  ],
  "error.record-exists": [
    "Your administration already has another record with this reference. Correct that record, or enter another reference.",
    "Su administración ya tiene otro registro con esta referencia. Corrija ese registro o indique otra referencia.",
    "Sua administração já tem outro registro com esta referência. Corrija esse registro ou informe outra referência.",
    "Votre administration a déjà un autre enregistrement avec cette référence. Corrigez cet enregistrement ou saisissez une autre référence.",
  ],
  "error.record-withdrawn": [
    "This record was withdrawn, and a withdrawal is final. File the correct record under another reference.",
    "Este registro se retiró, y el retiro es definitivo. Ingrese el registro correcto con otra referencia.",
    "Este registro foi retirado, e a retirada é definitiva. Inclua o registro correto com outra referência.",
    "Cet enregistrement a été retiré, et un retrait est définitif. Ajoutez l’enregistrement correct sous une autre référence.",
  ],
  "error.not-newest": [
    "The record has a newer version. Reload the page, and correct that version if it is still wrong.",
    "El registro tiene una versión más reciente. Recargue la página y corrija esa versión si sigue siendo incorrecta.",
    "O registro tem uma versão mais recente. Recarregue a página e corrija essa versão se ela ainda estiver errada.",
    "L’enregistrement a une version plus récente. Rechargez la page et corrigez cette version si elle est encore erronée.",
  ],
  "error.already-notarized": ALREADY_RECORDED,
  "error.already-published": ALREADY_RECORDED,
  "error.already-withdrawn": [
    "The withdrawal is already recorded. No action is needed.",
    "El retiro ya está registrado. No hace falta hacer nada.",
    "A retirada já está registrada. Não é preciso fazer nada.",
    "Le retrait est déjà enregistré. Aucune action n’est nécessaire.",
  ],
  "error.already-approved": [
    "This record is already approved, and is being recorded. If it is not on the ledger within six minutes, you can decline it.",
    "Este registro ya está aprobado y se está asentando. Si no consta en el libro mayor en seis minutos, puede rechazarlo.",
    "Este registro já foi aprovado e está sendo gravado. Se não constar no livro-razão em seis minutos, você pode recusá-lo.",
    "Cet enregistrement est déjà approuvé et en cours d’inscription. S’il n’est pas au registre dans six minutes, vous pouvez le refuser.",
  ],
  "error.file-not-here": [
    "This file has not arrived: its owner does not share it or cannot be reached. Try again later.",
    "Este archivo no ha llegado: su titular no lo comparte o no está accesible. Reintente más tarde.",
    "Este arquivo não chegou: o titular não o compartilha ou está inacessível. Tente mais tarde.",
    "Ce fichier n’est pas arrivé : son propriétaire ne le partage pas ou est injoignable. Réessayez plus tard.",
  ],
  "error.file-missing": [
    "The node no longer has this file. Ask the node’s operator to restore it from a backup.",
    "El nodo ya no tiene este archivo. Pida al operador del nodo que lo restaure desde una copia de seguridad.",
    "O nó não tem mais este arquivo. Peça ao operador do nó que o restaure de um backup.",
    "Le nœud n’a plus ce fichier. Demandez à l’exploitant du nœud de le restaurer depuis une sauvegarde.",
  ],
  "error.wrong-digest": [
    "The file changed or was damaged during the upload, and was discarded. Choose the file again.",
    "El archivo cambió o se dañó durante la carga y se descartó. Elija el archivo de nuevo.",
    "O arquivo mudou ou foi danificado durante o envio e foi descartado. Escolha o arquivo de novo.",
    "Le fichier a changé ou a été endommagé pendant l’envoi, et a été écarté. Choisissez-le de nouveau.",
  ],

  // Agreements
  "error.unknown-agreement": [
    "This agreement was not found. Choose one from the list of agreements.",
    "No se encontró este acuerdo. Elija uno de la lista de acuerdos.",
    "Este acordo não foi encontrado. Escolha um na lista de acordos.",
    "Cet accord est introuvable. Choisissez-en un dans la liste des accords.",
  ],
  "error.agreement-exists": [
    "An agreement with this name already exists, and its terms cannot change. Choose another name; the new agreement can replace the old one.",
    "Ya existe un acuerdo con este nombre y sus condiciones no pueden cambiar. Elija otro nombre; el nuevo acuerdo puede sustituir al anterior.",
    "Já existe um acordo com este nome, e suas condições não podem mudar. Escolha outro nome; o novo acordo pode substituir o anterior.",
    "Un accord porte déjà ce nom, et ses conditions ne peuvent pas changer. Choisissez un autre nom ; le nouvel accord peut remplacer l’ancien.",
  ],
  "error.agreement-ended": [
    "This agreement has ended. Propose a new agreement.",
    "Este acuerdo ha terminado. Proponga un nuevo acuerdo.",
    "Este acordo terminou. Proponha um novo acordo.",
    "Cet accord a pris fin. Proposez un nouvel accord.",
  ],
  "error.already-signed": [
    "Your administration has already signed. No action is needed.",
    "Su administración ya firmó. No hace falta hacer nada.",
    "Sua administração já assinou. Não é preciso fazer nada.",
    "Votre administration a déjà signé. Aucune action n’est nécessaire.",
  ],
  "error.not-signed": [
    "Your administration has not signed this agreement. Sign it first.",
    "Su administración no ha firmado este acuerdo. Fírmelo primero.",
    "Sua administração não assinou este acordo. Assine-o primeiro.",
    "Votre administration n’a pas signé cet accord. Signez-le d’abord.",
  ],

  // Documents and tables
  "error.unknown-document": [
    "No administration has issued a file with this content. Check that the file is the original, and was not saved again.",
    "Ninguna administración emitió un archivo con este contenido. Compruebe que es el original y que no se volvió a guardar.",
    "Nenhuma administração emitiu um arquivo com este conteúdo. Verifique se ele é o original e se não foi salvo de novo.",
    "Aucune administration n’a émis de fichier ayant ce contenu. Vérifiez qu’il s’agit de l’original et qu’il n’a pas été réenregistré.",
  ],
  "error.document-exists": [
    "This file has already been issued, and can be issued only once. Check the file to see its issuer.",
    "Este archivo ya se emitió y solo puede emitirse una vez. Verifique el archivo para ver su emisor.",
    "Este arquivo já foi emitido e só pode ser emitido uma vez. Verifique o arquivo para ver o emissor.",
    "Ce fichier a déjà été émis et ne peut l’être qu’une fois. Vérifiez le fichier pour connaître son émetteur.",
  ],
  "error.document-replaced": [
    "This document has been replaced. Use the document that replaced it.",
    "Este documento fue sustituido. Use el documento que lo sustituyó.",
    "Este documento foi substituído. Use o documento que o substituiu.",
    "Ce document a été remplacé. Utilisez le document qui le remplace.",
  ],
  "error.document-revoked": [
    "This document has been revoked, and a revocation is final. Issue another document.",
    "Este documento fue revocado, y la revocación es definitiva. Emita otro documento.",
    "Este documento foi revogado, e a revogação é definitiva. Emita outro documento.",
    "Ce document a été révoqué, et une révocation est définitive. Émettez un autre document.",
  ],
  "error.already-revoked": [
    "The revocation is already recorded. No action is needed.",
    "La revocación ya está registrada. No hace falta hacer nada.",
    "A revogação já está registrada. Não é preciso fazer nada.",
    "La révocation est déjà enregistrée. Aucune action n’est nécessaire.",
  ],
  "error.not-the-issuer": [
    "Only the administration that issued this document can do this. Contact the issuer.",
    "Solo la administración que emitió este documento puede hacerlo. Contacte con la emisora.",
    "Só a administração que emitiu este documento pode fazer isso. Contate a emissora.",
    "Seule l’administration qui a émis ce document peut le faire. Contactez-la.",
  ],
  "error.title-outstanding": [
    "This document of title still has a holder. The holder must surrender it first.",
    "Este título aún tiene un tenedor. El tenedor debe entregarlo primero.",
    "Este título ainda tem um portador. O portador precisa devolvê-lo primeiro.",
    "Ce titre a encore un porteur. Le porteur doit d’abord le restituer.",
  ],
  "error.unknown-table": [
    "This table was not found, or has no version for this day. Choose a table from the list, or a later day.",
    "No se encontró esta tabla, o no tiene versión para este día. Elija una tabla de la lista o un día posterior.",
    "Esta tabela não foi encontrada ou não tem versão para este dia. Escolha uma tabela na lista ou um dia posterior.",
    "Cette table est introuvable ou n’a pas de version pour ce jour. Choisissez une table dans la liste, ou un jour ultérieur.",
  ],
  "error.unknown-version": [
    "This version does not exist. Choose one from the list of versions.",
    "Esta versión no existe. Elija una de la lista de versiones.",
    "Esta versão não existe. Escolha uma na lista de versões.",
    "Cette version n’existe pas. Choisissez-en une dans la liste des versions.",
  ],
  "error.kind-differs": [
    "A table of another kind already has this name. Choose that kind, or publish under another name.",
    "Una tabla de otro tipo ya tiene este nombre. Elija ese tipo o publique con otro nombre.",
    "Uma tabela de outro tipo já tem este nome. Escolha esse tipo ou publique com outro nome.",
    "Une table d’un autre type porte déjà ce nom. Choisissez ce type, ou publiez sous un autre nom.",
  ],

  // Risk models
  "error.no-active-model": [
    "No model is active. Choose a model, or ask a supervisor to activate one.",
    "No hay ningún modelo activo. Elija un modelo o pida a un supervisor que active uno.",
    "Nenhum modelo está ativo. Escolha um modelo ou peça a um supervisor que ative um.",
    "Aucun modèle n’est actif. Choisissez un modèle ou demandez à un superviseur d’en activer un.",
  ],
  "error.unknown-model": [
    "Your administration has no such model. Choose one from the list of models.",
    "Su administración no tiene ese modelo. Elija uno de la lista de modelos.",
    "Sua administração não tem esse modelo. Escolha um na lista de modelos.",
    "Votre administration n’a pas ce modèle. Choisissez-en un dans la liste des modèles.",
  ],
  "error.wrong-model-status": [
    "The model’s status does not allow this change. Reload the page to see the current status.",
    "El estado del modelo no permite este cambio. Recargue la página para ver el estado actual.",
    "A situação do modelo não permite esta alteração. Recarregue a página para ver a situação atual.",
    "Le statut du modèle ne permet pas cette modification. Rechargez la page pour voir le statut actuel.",
  ],
  "error.invalid-model": [
    "The node cannot use this model. Ask an analyst to train or import it again.",
    "El nodo no puede usar este modelo. Pida a un analista que lo entrene o importe de nuevo.",
    "O nó não consegue usar este modelo. Peça a um analista que o treine ou importe de novo.",
    "Le nœud ne peut pas utiliser ce modèle. Demandez à un analyste de l’entraîner ou de l’importer de nouveau.",
  ],
  "error.rates-loading": [
    "The node is still reading its control results after a restart. Try again shortly.",
    "El nodo aún está leyendo sus resultados de control tras un reinicio. Reintente en breve.",
    "O nó ainda está lendo seus resultados de controle após uma reinicialização. Tente de novo em breve.",
    "Le nœud lit encore ses résultats de contrôle après un redémarrage. Réessayez bientôt.",
  ],
} satisfies Messages;
