// The domain .test is reserved, so nobody else can publish a module under this name.
module samsa.test/samsa

go 1.27
