#include <netdb.h>
#include <stdio.h>

int main(int count, char **names)
{
    for (int i = 1; i < count; i++) {
        struct addrinfo hints = { .ai_socktype = SOCK_STREAM }, *found = NULL;
        int error = getaddrinfo(names[i], NULL, &hints, &found);
        if (error)
            printf("%s %s\n", names[i], error == EAI_NONAME ? "unknown" : gai_strerror(error));
        for (char text[64]; found; found = found->ai_next) {
            getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST);
            printf("%s %s\n", names[i], text);
        }
    }
}
