/* A PKCS#11 module that forwards to the library BACKEND, with six restrictions of real tokens:
 *
 * - It generates a key only if the curve is specified by name.
 * - It refuses a search by key type.
 * - Its private keys need the PIN for each signature, which the backend enforces.
 * - It gives a public key another label than its private key, as a PIV module does.
 * - It signs at most 2,019 bytes, and refuses more with the code that an older YubiHSM 2 returns.
 * - It reports the final attempt after one wrong PIN.
 *
 * The declarations follow PKCS#11 2.40, so that the tests need no header package.
 */
#include <dlfcn.h>
#include <stddef.h>

#define CKA_LABEL 3
#define CKA_KEY_TYPE 0x100
#define CKA_EC_PARAMS 0x180
#define CKA_ALWAYS_AUTHENTICATE 0x202
#define CKF_USER_PIN_COUNT_LOW 0x10000
#define CKF_USER_PIN_FINAL_TRY 0x20000
#define CKR_OK 0
#define CKR_GENERAL_ERROR 5
#define CKR_TEMPLATE_INCONSISTENT 0xd1
#define CKR_CURVE_NOT_SUPPORTED 0x140
#define CKR_BUFFER_TOO_SMALL 0x150
#define DER_PRINTABLE_STRING 0x13
#define MAX_MESSAGE_BYTES 2019

typedef unsigned long ck_ulong;

struct attribute {
    ck_ulong type;
    unsigned char *bytes;
    ck_ulong size;
};

struct token_info_prefix {
    char names[96];
    ck_ulong flags;
};

struct function_list {
    unsigned char version[2];
    void *before_token_info[6];
    ck_ulong (*get_token_info)(ck_ulong, struct token_info_prefix *);
    void *before_search[19];
    ck_ulong (*find_objects_init)(ck_ulong, struct attribute *, ck_ulong);
    void *before_signing[16];
    ck_ulong (*sign)(ck_ulong, unsigned char *, ck_ulong, unsigned char *, ck_ulong *);
    void *before_generation[15];
    ck_ulong (*generate_key_pair)(ck_ulong, void *, struct attribute *, ck_ulong,
                                  struct attribute *, ck_ulong, ck_ulong *, ck_ulong *);
    void *remaining[8];
};

static struct function_list *backend;

static struct attribute *lookup(struct attribute *list, ck_ulong size, ck_ulong type) {
    while (size--) {
        if (list[size].type == type) return &list[size];
    }
    return NULL;
}

static ck_ulong get_token_info(ck_ulong slot, struct token_info_prefix *info) {
    ck_ulong status = backend->get_token_info(slot, info);
    if (status == CKR_OK && (info->flags & CKF_USER_PIN_COUNT_LOW)) {
        info->flags |= CKF_USER_PIN_FINAL_TRY;
    }
    return status;
}

static ck_ulong find_objects_init(ck_ulong session, struct attribute *filter, ck_ulong size) {
    if (lookup(filter, size, CKA_KEY_TYPE)) return CKR_TEMPLATE_INCONSISTENT;
    return backend->find_objects_init(session, filter, size);
}

static ck_ulong sign(ck_ulong session, unsigned char *message, ck_ulong size,
                     unsigned char *signature, ck_ulong *signature_size) {
    if (size > MAX_MESSAGE_BYTES) return CKR_BUFFER_TOO_SMALL;
    return backend->sign(session, message, size, signature, signature_size);
}

static ck_ulong generate_key_pair(ck_ulong session, void *mechanism,
                                  struct attribute *public_template, ck_ulong public_size,
                                  struct attribute *private_template, ck_ulong private_size,
                                  ck_ulong *public_key, ck_ulong *private_key) {
    struct attribute *curve = lookup(public_template, public_size, CKA_EC_PARAMS);
    if (!curve || curve->bytes[0] != DER_PRINTABLE_STRING) return CKR_CURVE_NOT_SUPPORTED;
    static unsigned char public_label[] = "Public key";
    struct attribute *label = lookup(public_template, public_size, CKA_LABEL);
    if (label) *label = (struct attribute){CKA_LABEL, public_label, sizeof public_label - 1};
    unsigned char enabled = 1;
    struct attribute extended[private_size + 1];
    for (ck_ulong index = 0; index < private_size; index++) {
        extended[index] = private_template[index];
    }
    extended[private_size] = (struct attribute){CKA_ALWAYS_AUTHENTICATE, &enabled, 1};
    return backend->generate_key_pair(session, mechanism, public_template, public_size, extended,
                                      private_size + 1, public_key, private_key);
}

ck_ulong C_GetFunctionList(struct function_list **list) {
    static struct function_list strict;
    void *library = dlopen(BACKEND, RTLD_LAZY);
    if (!library) return CKR_GENERAL_ERROR;
    ck_ulong (*load)(struct function_list **) = dlsym(library, __func__);
    if (!load || load(&backend) != CKR_OK) return CKR_GENERAL_ERROR;
    strict = *backend;
    strict.get_token_info = get_token_info;
    strict.find_objects_init = find_objects_init;
    strict.sign = sign;
    strict.generate_key_pair = generate_key_pair;
    *list = &strict;
    return CKR_OK;
}
