# Secrets in variables arrive unchanged. All values are made up.
services:
  discreet:
    image: judged/plain:stable
    restart: always
    command: [serve, discreet]
    environment:
      ACTIVE_RECORD_ENCRYPTION_PRIMARY_KEY: Zp3Wc8Nd1Ys6Hk4Tb9Fm2Rq7Lv5Gx0Ej
      SSH_HOST_KEY: Jd7Mb2Xs9Qw4Fh1Kc6Vn3Ty8Pr5Lg0Za
      SMTP_PASSWORD: "t4$$Kq 'w\"9#Zr"
      STORE_URL: postgres://shop:Nw5%40Bx8Ck2Hv@store.example.test/shop
      BASIC_AUTH_USERS: ada:Fy6Dq1Sm8Xe3
    x-look: env | grep -E '^(ACTIVE|SSH|SMTP|STORE_URL|BASIC)' | sort
x-secrets: [Zp3Wc8Nd1Ys6Hk4T, Jd7Mb2Xs9Qw4Fh1K, "9#Zr", Bx8Ck2Hv, Fy6Dq1Sm8Xe3]
x-shows: [SMTP_PASSWORD=t4$Kq]
